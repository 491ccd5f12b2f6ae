// This file holds the keyboard's shortcuts, and the dialogs that explain them and the terms.

// Each binding has the keys, their short form for the help, the ID of their description, and the
// handler. The letters are those of the terminal. A presenter's remote sends PageDown and PageUp.
const bindings = [
  [["n", "ArrowRight", "PageDown"], "n →", "page.key.next", () => goToNextStop()],
  [["N", "ArrowLeft", "PageUp"], "N ←", "page.key.previous", () => goToPreviousStop()],
  [[" "], "space", "page.key.play", () => currentLevel() === "values" ? goToNextStop() : togglePlayback()],
  [["+", "=", "-"], "+ −", "page.key.speed", (key) => changeSpeed(key === "-" ? -1 : 1)],
  [[..."1234"], "1–4", "page.key.answer", (key) => answer(+key)],
  [["m"], "m", "page.key.level", () => switchLevel()],
  [["."], ".", "page.key.forward", () => stepBy(1)],
  [[","], ",", "page.key.back", () => stepBy(-1)],
  [["g", "Home"], "g", "page.key.start", () => goToStep(0)],
  [["G", "End"], "G", "page.key.end", () => goToStep(lastStep())],
  [["v"], "v", "page.key.violation", () => send({ do: "next-violation" })],
  [["L"], "L", "page.key.details", () => showDetails(byId("details").hidden)],
  [["i"], "i", "page.key.terms", () => openGlossary()],
  [["?"], "?", "page.heading.help", () => openHelp()],
  ...recording ? [] : [
    [["c"], "c", "page.choose.crash", () => chooseNode("crash", "page.choose.crash")],
    [["w"], "w", "page.choose.write", () => chooseNode("write", "page.choose.write")],
    [["r"], "r", "page.choose.read", () => chooseNode("read", "page.choose.read")],
    [["p"], "p", "page.choose.partition", () => openPartitions()],
    [["h"], "h", "page.action.heal-all", () => intervene({ do: "heal" })],
    [["X"], "X", "page.prevent-fault", () => send({ do: "prevent" })],
    [["z"], "z", "page.undo", () => send({ do: "undo" })],
    [["Z"], "Z", "page.key.redo", () => send({ do: "redo" })],
    [["q"], "q", "page.home", () => byId("home").click()],
  ],
];

// stepBy moves by a number of steps, counted from where all earlier commands lead.
const stepBy = (steps) => perform("busy", async () => showView(await request({ do: "go", number: currentStep() + steps }), steps === 1 ? roundDuration / 2 / speed() : 0));

// changeSpeed moves the speed slider by a number of its steps.
function changeSpeed(steps) {
  byId("speed").stepUp(steps);
  drawSpeed();
}

// handleKey runs the handler of a key, unless the key belongs to the control that has the focus.
function handleKey(e) {
  if (document.body.dataset.page !== "stage" || !view || e.ctrlKey || e.metaKey || e.altKey) return;
  if (e.target.closest("dialog, select, textarea, input[type=text]")) return;
  if (view.Challenge) return handleChallengeKey(e);
  if (e.key === " " && e.target.closest("button, summary, input[type=checkbox]")) return;
  if (e.key.length > 1 && e.key !== "Escape" && e.target.closest("input[type=range], #details")) return;
  if (e.key === "Escape") showDetails(false);
  const binding = bindings.find(([keys]) => keys.includes(e.key));
  if (!binding) return;
  e.preventDefault();
  binding[3](e.key);
}

// openHelp explains how to use the picture, and lists the keys.
function openHelp() {
  openDialog(label("page.heading.help"), ...recording ? [] : [paragraph("", label("page.picture-hint"))],
    paragraph("", button(label("page.terms"), openGlossary, { id: "glossary" })), element("ul", { id: "keys" }));
  fillList("keys", bindings.map(([, keys, id]) => [element("kbd", {}, keys), " " + label(id)]));
}

// openGlossary explains the terms that are on the page. Typing searches all terms.
function openGlossary() {
  const text = ["title", "caption", "picture", "values", "details"].map((id) => byId(id).innerText).join(" ");
  const words = " " + text.toLowerCase().replace(/[^\w-]+/g, " ") + " ";
  const isOnPage = (name) => /^[\w -]+$/.test(name) ? words.includes(` ${name.toLowerCase()} `) : text.includes(name);
  const search = (query) => fillList("terms", labels.Terms
    .filter((t) => t.Names.some((name) => query ? name.toLowerCase().includes(query) : isOnPage(name)))
    .map((t) => [element("b", {}, t.Names.join(", ")), ": " + t.Meaning]));
  const field = element("input", { type: "text", placeholder: label("page.find-term"), "aria-label": label("page.find-term"), oninput: (e) => search(e.target.value.toLowerCase()) });
  openDialog(label("page.terms"), field, element("ul", { id: "terms" }));
  search("");
  field.focus();
}
