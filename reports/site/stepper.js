"use strict";
// This script draws a View (view.go) and sends the reader's commands. The views come from the
// simulator (session.go) or, in an exported page, from the constant `recording` (export.go).
// All text comes from the message catalogues: labels.go finds the IDs in this file.
let view, labels;
let playbackTimer = 0, addressTimer = 0;
let lastAddress; // the fragment of the address that the page last opened or wrote

const byId = (id) => document.getElementById(id);
const label = (id) => labels.Text[id];
const currentStep = () => +view.Link.step;

// element creates an HTML element, or an SVG element if the name starts with a colon. An attribute
// whose value is a function becomes an event handler; false and undefined are left out.
const element = (name, attributes = {}, ...children) => {
  const e = name[0] === ":" ? document.createElementNS("http://www.w3.org/2000/svg", name.slice(1)) : document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (typeof value === "function") e[key] = value;
    else if (value !== undefined && value !== false) e.setAttribute(key, value);
  }
  e.append(...children.filter((c) => c !== undefined && c !== false));
  return e;
};
const button = (text, onclick, attributes) => element("button", { onclick, ...attributes }, text);
const fillList = (id, items) => byId(id).replaceChildren(...items.map((item) => element("li", {}, ...[item].flat())));
const showError = (text) => byId(byId("stepper").hidden ? "contents" : "narration").prepend(element("p", { class: "violated", role: "alert" }, text));

// parseJSON reads null as an empty array, because Go encodes an empty slice as null.
const parseJSON = (json) => JSON.parse(json, (_, value) => value ?? []);

// request sends a Request to the simulator and returns the response. It shows an error instead
// of returning it.
const request = (message) => {
  const response = parseJSON(quorumlab(JSON.stringify(message)));
  return response.error ? showError(response.error) : response;
};

// applyPatch returns a copy of a value with a patch from makePatch (export.go) applied.
const applyPatch = (value, patch) => {
  if (Array.isArray(patch)) return patch[0];
  const copy = Array.isArray(value) ? [...value] : { ...value };
  for (const name in patch) copy[name] = applyPatch(copy[name], patch[name]);
  return copy;
};
const recordedViews = [];
recording?.patches.forEach((patch) => recordedViews.push(applyPatch(recordedViews.at(-1), patch)));
const firstStep = recording?.first ?? 0;
const lastStep = () => recording ? firstStep + recordedViews.length - 1 : view.StepCount;
const isAvailable = (step) => step >= firstStep && step <= lastStep();

// recordedView returns the view that follows a command in an exported page. Such a page has no
// controller, so it looks up the step that the controller computed for the command (View.Targets).
const recordedView = (command) => {
  let step = command.number;
  if (command.do === "predict" || command.do === "next" && view.Narration.AwaitsPrediction) {
    for (const v of recordedViews.filter((v) => v.Narration.Text === view.Narration.Text)) {
      v.Narration = { ...v.Narration, Prediction: command.text ?? "", AwaitsPrediction: false };
    }
    step = currentStep();
  } else if (command.do.endsWith("violation")) {
    step = view.Targets[command.do];
    if (!step) return showError(label("page.no-violation"));
    if (!isAvailable(step)) step = recording.at;
  } else if (command.do !== "go") {
    step = view.Targets[command.do];
  }
  return parseJSON(JSON.stringify(recordedViews[Math.max(firstStep, Math.min(step, lastStep())) - firstStep]));
};

// send executes a command of the stepper and draws the result.
const send = (command) => drawView(recording ? recordedView(command) : request(command));
const goToStep = (number) => send({ do: "go", number });

const revealPanel = (id) => { byId(id).open = true; byId(id).scrollIntoView({ block: "center" }); };
const openDialog = (...children) => {
  byId("dialog").replaceChildren(element("form", { method: "dialog" }, ...children, element("button", {}, label("page.close"))));
  byId("dialog").showModal();
};
// chooseNode asks the reader for a node, and then sends the named command for that node.
const chooseNode = (command, titleID) =>
  openDialog(element("h2", {}, label(titleID)), ...view.Nodes.map((n, i) => button(n.Name, () => send({ do: command, node: i + 1 }))));

// openGlossary explains the terms that are on the page. Typing searches all terms.
const openGlossary = () => {
  const text = ["title", "narration", "summary", "verdicts"].map((id) => byId(id).innerText).join(" ");
  const words = " " + text.toLowerCase().replace(/[^\w-]+/g, " ") + " ";
  const isOnPage = (name) => /^[\w -]+$/.test(name) ? words.includes(` ${name.toLowerCase()} `) : text.includes(name);
  const search = (query) => fillList("terms", labels.Terms
    .filter((t) => t.names.some((name) => query ? name.toLowerCase().includes(query) : isOnPage(name)))
    .map((t) => [element("b", {}, t.names.join(", ")), ": " + t.meaning]));
  openDialog(element("input", { type: "text", placeholder: label("page.find-term"), oninput: (e) => search(e.target.value.toLowerCase()) }), element("ul", { id: "terms" }));
  search("");
};

// Each binding has the keys, their short form for the help, the ID of their description, and the
// handler. The keys are those of the terminal. A button with data-key acts like that key.
const bindings = [
  [["n"], "n", "keys.help.next", () => byId("reveal") ? byId("reveal").click() : send({ do: "next" })],
  [["N"], "N", "keys.help.previous", () => send({ do: "previous" })],
  [["l", "ArrowRight"], "l →", "keys.help.forward", () => goToStep(currentStep() + 1)],
  [["h", "ArrowLeft"], "h ←", "keys.help.back", () => goToStep(currentStep() - 1)],
  [["g", "Home"], "g", "keys.help.start", () => goToStep(0)],
  [["G", "End"], "G", "keys.help.end", () => goToStep(lastStep())],
  [[" "], "space", "keys.help.play", () => setPlayback(!playbackTimer)],
  [["v"], "v", "keys.help.next-violation", () => send({ do: "next-violation" })],
  [["V"], "V", "keys.help.previous-violation", () => send({ do: "previous-violation" })],
  [["a"], "a", "keys.help.predict", () => byId("prediction")?.focus()],
  [["i"], "i", "keys.help.terms", openGlossary],
  [["s"], "s", "keys.help.state", () => revealPanel("full-state")],
  [[..."1234567"], "1–7", "keys.help.panels", (key) => revealPanel(["next", "diagram", "narration", "difference", "history", "properties", "node-table"][key - 1])],
  [["?"], "?", "page.heading.help", () => revealPanel("help")],
  ...recording ? [] : [
    [["X"], "X", "keys.help.prevent", () => send({ do: "prevent" })],
    [["c"], "c", "keys.help.crash", () => chooseNode("crash", "page.choose.crash")],
    [["r"], "r", "keys.help.restart", () => chooseNode("restart", "page.choose.restart")],
    [["P"], "P", "keys.help.isolate", () => chooseNode("isolate", "page.choose.isolate")],
    [["H"], "H", "keys.help.heal", () => send({ do: "heal" })],
    [["z"], "z", "keys.help.undo", () => send({ do: "undo" })],
    [["Z"], "Z", "keys.help.redo", () => send({ do: "redo" })],
    [["R"], "R", "keys.help.next-run", () => send({ do: "next-run" })],
    [["q"], "q", "keys.help.contents", () => byId("home").click()],
  ],
];
// keyOfCommand gives the key for each command that the last page of a run may suggest.
const keyOfCommand = { prevent: "X", crash: "c", cut: "P", next: "n" };

// pressKey runs the handler of a key, and reports whether the key has one.
const pressKey = (key) => {
  const binding = bindings.find(([keys]) => keys.includes(key));
  if (!binding) return false;
  if (key !== " ") setPlayback(false);
  binding[3](key);
  const isNarrationHidden = byId("narration").getBoundingClientRect().top < byId("bar").getBoundingClientRect().bottom;
  if ("nNvVX".includes(key) && isNarrationHidden) scrollTo(0, 0); // These keys lead to new text to read.
  return true;
};
document.addEventListener("keydown", (e) => {
  if (byId("stepper").hidden || byId("dialog").open || e.ctrlKey || e.metaKey || e.altKey || e.target.matches("input[type=text], select")) return;
  if ((e.key === " " || e.key === "Enter") && e.target.closest("button, summary, a, [role=button]")) return;
  if (pressKey(e.key)) e.preventDefault();
});
for (const b of document.querySelectorAll("[data-key]")) b.onclick = () => pressKey(b.dataset.key);
byId("slider").oninput = (e) => goToStep(+e.target.value);
byId("full-state").ontoggle = (e) => recording || send({ do: "full-state", number: +e.target.open });

// setPlayback starts or stops automatic playback at two steps a second.
const setPlayback = (on) => {
  clearInterval(playbackTimer);
  playbackTimer = on ? setInterval(() => {
    goToStep(currentStep() + 1);
    if (view.StopsPlayback || currentStep() >= lastStep()) setPlayback(false);
  }, 500) : 0;
  document.querySelector('[data-key=" "]').textContent = label(on ? "page.stop" : "page.play");
};

// The fragment of the page's address holds a Link (session.go).
const linkInAddress = () => Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
const lang = linkInAddress().lang ?? "";
const addressOf = (link) => "#" + new URLSearchParams(Object.entries(link).filter(([, value]) => value));
const languageButton = () => button(lang ? "English" : "中文", () => {
  history.replaceState(null, "", addressOf({ ...byId("stepper").hidden ? {} : view.Link, lang: lang ? "" : "zh" }));
  location.reload();
});

// saveAddress writes the position into the address. It does nothing if the reader has just chosen
// another address: the browser reports that choice a moment later, and it would be lost.
const saveAddress = () => {
  if (byId("stepper").hidden || location.hash !== lastAddress) return;
  history.replaceState(null, "", addressOf(recording ? { step: view.Link.step } : view.Link));
  lastAddress = location.hash;
};
const copyLink = async () => {
  saveAddress();
  try {
    await navigator.clipboard.writeText(location.href);
    byId("copy").textContent = label("page.copied");
  } catch { showError(label("page.copy-failed")); }
};

// completedLessons adds the given lessons to those in the browser's storage, and returns all of
// them. It returns none if the browser forbids storage.
const completedLessons = (...added) => {
  try {
    localStorage.quorumlab = [...new Set([...(localStorage.quorumlab ?? "").split(" "), ...added])].join(" ").trim();
    return localStorage.quorumlab.split(" ").filter(Boolean);
  } catch { return []; }
};

// drawContents lists the chapters of the course, and a search field for all other scenarios.
const drawContents = () => {
  const chapters = request({ do: "contents" }), completed = completedLessons();
  const nextLesson = chapters.flatMap((c) => c.lessons).find((l) => !completed.includes(l.name));
  const prefix = (l) => completed.includes(l.name) ? "✓ " : l === nextLesson ? label(completed.length ? "page.next-lesson" : "page.start-here") : "";
  const link = (l, note) => element("a", { href: addressOf({ scenario: l.name, seed: "1", lang }), class: l === nextLesson && "here" },
    prefix(l) + l.title, element("span", { class: "soft" }, note));
  let library;
  const search = (e) => fillList("library", (library ??= request({ do: "library" }))
    .filter((l) => e.target.value.toLowerCase().split(" ").every((word) => `${l.name} ${l.title}`.toLowerCase().includes(word)))
    .map((l) => link(l, l.name)));
  byId("contents").replaceChildren(
    element("p", {}, label("page.introduction")),
    ...chapters.flatMap((c, i) => [
      element("h2", {}, `${i + 1}. ${c.title}`),
      element("ul", {}, ...c.lessons.map((l) => element("li", {}, link(l, `${l.minutes} ${label("page.minutes")}`)))),
    ]),
    element("h2", {}, label("page.heading.library")),
    element("input", { type: "text", placeholder: label("page.find-scenario"), onfocus: search, oninput: search }),
    element("ul", { id: "library" }));
  byId("title").textContent = label("page.title");
  byId("choices").replaceChildren(languageButton());
  byId("stepper").hidden = true;
  byId("contents").hidden = false;
};

// drawView makes a view the current one, and redraws the whole stepper. It does nothing if a
// command has failed and returned no view.
const drawView = (newView) => {
  if (!newView) return;
  view = newView;
  byId("contents").hidden = true;
  byId("stepper").hidden = false;
  [drawHeader, drawScrubber, drawNarration, drawCluster, drawSummary, drawDiagram, drawOperations, drawVerdicts, drawInbox].forEach((draw) => draw(currentStep()));
  fillList("changes", view.Changes);
  fillList("state", view.Nodes.flatMap((n) => n.Fields.map((field) => [element("b", {}, n.Name), " " + field])));
  if (!recording && view.IsFinished) completedLessons(view.Link.scenario);
  clearTimeout(addressTimer); // Browsers refuse to change the address many times a second.
  addressTimer = setTimeout(saveAddress, 250);
};

// drawHeader shows the title, the menu of runs and branches, and the buttons beside it.
const drawHeader = () => {
  document.title = view.Title + " – quorumlab";
  byId("title").textContent = view.Title;
  const branchMenu = () => element("select", {
    "aria-label": label("page.branches"), title: view.RunTitle, onchange: (e) => send(view.Branches[e.target.selectedIndex].Command),
  }, ...view.Branches.map((b) => element("option", { selected: b.IsCurrent && "" }, b.Label)));
  const choices = recording ? [element("span", { class: "soft" }, `${view.Link.run} · ${view.Source}`)] : [branchMenu(), languageButton()];
  byId("choices").replaceChildren(...choices, button(label("page.copy-link"), copyLink, { id: "copy" }));
};

// drawScrubber shows the position as text and on the slider, with the landmarks above it.
const drawScrubber = (now) => {
  Object.assign(byId("slider"), { min: firstStep, max: lastStep(), value: now });
  byId("position").textContent = `${now}/${view.StepCount} · ${view.Time} ${view.Hash}`;
  byId("landmarks").replaceChildren(...view.Landmarks.filter((s) => isAvailable(s.Step)).map((s) => element("span", {
    style: `left:${100 * (s.Step - firstStep) / Math.max(1, lastStep() - firstStep)}%`, title: s.Text, class: s.Glyph === "✗" && "bad",
  }, s.Glyph)));
};

// drawNarration shows the text for the current step: violations, the introduction, the notice,
// the scenario's narration or question, the end of the run, and the last step.
const drawNarration = (now) => {
  const paragraph = (kind, ...children) => element("p", { class: kind }, ...children);
  const keyButton = (key, text) => button(text, () => pressKey(key), { "data-does": key });
  const parts = view.Violations.slice(0, 2).map((text) => paragraph("violated", text)), n = view.Narration;
  if (parts.length && !recording && view.CanPreventFault) parts.push(keyButton("X", label("page.prevent-fault")));
  if (now === 0) parts.push(paragraph("about", view.About), paragraph("", element("b", {}, view.RunTitle)));
  if (view.Notice) parts.push(paragraph("message", view.Notice + " ", view.Link.branch !== "" && keyButton("z", label("page.undo"))));
  if (n.AwaitsPrediction) {
    const onsubmit = (e) => { e.preventDefault(); send({ do: "predict", number: Number(byId("prediction").value) || 0 }); };
    parts.push(paragraph("say", n.Text), ...(n.Choices ?? []).map((text, i) => paragraph("", `${i + 1}. ${text}`)), element("form", { onsubmit },
      element("input", { type: "text", id: "prediction", placeholder: label("page.prediction"), autocomplete: "off" }),
      element("button", { id: "reveal" }, label("page.show-answer"))));
  } else if (n.IsQuestion) {
    parts.push(paragraph("soft", n.Text));
    parts.push(paragraph("say", view.Explanation));
  } else if (n.Text) {
    parts.push(paragraph("say", n.Text));
  }
  if (view.GivenUp) parts.push(paragraph("", element("b", {}, view.GivenUp)));
  if (!recording) parts.push(...view.Suggestions.map((s) => keyButton(keyOfCommand[s.Command.do], s.Label)));
  byId("narration").replaceChildren(...parts, paragraph("happened", view.LastStep));
};

// clickable returns the attributes that make a part of the picture send a command.
const clickable = (name, command) => recording ? {} : {
  role: "button", tabindex: 0, "aria-label": name, onclick: () => send(command),
  onkeydown: (e) => { if (e.key === "Enter" || e.key === " ") { e.preventDefault(); e.stopPropagation(); send(command); } },
};

// drawCluster draws the nodes in a circle, with their links and the messages in flight. Of a
// large cluster it draws only dots, and only the links that are cut.
const drawCluster = () => {
  const n = view.Nodes.length, isLarge = n > 9, width = 360, height = n < 3 ? 70 : 210;
  const points = view.Nodes.map((_, i) => {
    const angle = 2 * Math.PI * i / n - (n < 3 ? Math.PI : Math.PI / 2);
    return [width / 2 + (width / 2 - 50) * Math.cos(angle), height / 2 + (height / 2 - 30) * Math.sin(angle)];
  });
  const nodes = view.Nodes.map((node, i) => {
    const isDown = node.Status === "down";
    const shape = isLarge ? [element(":circle", { r: 8 })] : [
      element(":rect", { x: -42, y: -19, width: 84, height: 38, rx: 19 }),
      element(":text", { y: node.Status ? -6 : 0 }, node.Name),
      element(":text", { y: 9, class: "state" }, node.StatusText)];
    return element(":g", {
      class: "node " + node.Status, transform: `translate(${points[i]})`,
      ...clickable(label(isDown ? "page.restart" : "page.crash") + " " + node.Name, { do: isDown ? "restart" : "crash", node: i + 1 }),
    }, element(":title", {}, `${node.Name} ${node.StatusText}`), ...shape);
  });
  byId("picture").replaceChildren(element(":svg", { viewBox: `0 0 ${width} ${height}` }, ...linkShapes(points, isLarge), ...messageShapes(points), ...nodes));
};

// linkShapes returns a line for each pair of nodes at the given points. Clicking it cuts or heals the link.
const linkShapes = (points, onlyCut) => {
  const isCut = (i, j) => view.Cut.some((p) => p.from === i + 1 && p.to === j + 1), shapes = [];
  for (let i = 0; i < points.length; i++) for (let j = i + 1; j < points.length; j++) {
    const [a, b, broken] = [points[i], points[j], isCut(i, j) || isCut(j, i)];
    if (onlyCut && !broken) continue;
    const ends = { x1: a[0], y1: a[1], x2: b[0], y2: b[1] }, links = [{ from: i + 1, to: j + 1 }, { from: j + 1, to: i + 1 }];
    const name = `${label(broken ? "page.heal" : "page.cut")} ${view.Nodes[i].Name} – ${view.Nodes[j].Name}`;
    const cross = isCut(i, j) && isCut(j, i) ? "✕" : isCut(i, j) === (a[0] < b[0]) ? "✕→" : "←✕";
    shapes.push(element(":g", { class: broken ? "link cut" : "link", ...clickable(name, { do: broken ? "heal" : "cut", links }) },
      element(":line", { ...ends, class: "touch" }), element(":line", ends),
      broken && element(":text", { x: (a[0] + b[0]) / 2, y: (a[1] + b[1]) / 2 }, cross)));
  }
  return shapes;
};

// messageShapes returns an envelope for each of the first three messages on every link. Clicking it delivers the message.
const messageShapes = (points) => {
  const countByLink = {}, offset = 11;
  return view.Inbox.flatMap((item, number) => {
    if (item.Kind !== "message" || !item.From) return [];
    const link = item.From + " " + item.Node, place = countByLink[link] = (countByLink[link] ?? 0) + 1;
    if (place > 3) return [];
    const [a, b] = [points[item.From - 1], points[item.Node - 1]], [dx, dy] = [b[0] - a[0], b[1] - a[1]];
    const fraction = 0.78 - 0.13 * place, length = Math.hypot(dx, dy);
    return element(":text", {
      class: "letter", x: a[0] + dx * fraction - dy / length * offset, y: a[1] + dy * fraction + dx / length * offset,
      ...clickable(`${label("page.deliver")}: ${item.Label}`, { do: "deliver", number }),
    }, element(":title", {}, item.Label), "✉");
  });
};

// drawSummary draws the table of nodes. An abstract model has a single column without a heading.
const drawSummary = () => {
  const nodes = view.Summary[0]?.Values.length === view.Nodes.length ? view.Nodes : [];
  byId("summary").replaceChildren(
    element("tr", {}, element("td"), ...nodes.map((n) => element("th", { scope: "col" }, n.Name + ({ down: " ✖", paused: " ‖" }[n.Status] ?? "")))),
    ...view.Summary.map((row) => element("tr", {}, element("th", { scope: "row" }, row.Name),
      ...row.Values.map((value, i) => element("td", { class: row.Changed[i] && "changed" }, value)))));
};

// drawDiagram draws the space-time diagram: a lane for each node and one for the clients, and a
// row for each step, with time running downward.
const drawDiagram = (now) => {
  const rows = recording ? recording.rows.filter((r) => r.Step >= now - 40 && r.Step <= now + 30) : view.Rows;
  const rowHeight = 24, lanes = view.Nodes.length + 1, box = byId("diagram");
  const laneWidth = Math.max(16, Math.min(72, (box.clientWidth - 60) * 0.45 / lanes)), width = laneWidth * lanes;
  const x = (node) => laneWidth * ((node || lanes) - 0.5), y = (step) => (step - rows[0].Step + 0.5) * rowHeight;
  const shade = (r) => (view.CausalPast.includes(r.Step) ? " past" : "") + (r.Step > now ? " later" : "");
  const isNetworkFault = (r) => !r.Node && r.Kind === "fault";
  const shapes = [], line = (x1, y1, x2, y2, kind) => shapes.push(element(":line", { x1, y1, x2, y2, class: kind }));
  for (const r of rows) {
    for (let lane = 1; lane <= lanes; lane++) {
      line(x(lane), y(r.Step) - rowHeight / 2, x(lane), y(r.Step) + rowHeight / 2, "lane" + (r.Down?.includes(lane) ? " down" : ""));
    }
  }
  for (const r of rows) {
    const to = r.Kind === "response" ? 0 : r.Node;
    if (r.Kind === "request" || r.Kind === "response") { // A client is beside its node, so its calls cross no link.
      const at = x(r.Node || r.From);
      line(at + 6, y(r.Step), at + laneWidth * 0.45, y(r.Step), "call" + shade(r));
    } else if (r.From) {
      line(x(r.From), r.Cause ? Math.max(y(r.Cause), -rowHeight) : y(r.Step), x(to) - Math.sign(x(to) - x(r.From)) * 8, y(r.Step), "message" + shade(r));
    }
    if (!isNetworkFault(r)) shapes.push(element(":text", { x: x(to), y: y(r.Step), class: r.Kind + (r.Step > now ? " later" : "") }, r.Glyph));
  }
  const rowButtons = rows.map((r) => element("button", {
    onclick: () => goToStep(r.Step), "aria-current": r.Step === now && "step",
    class: "row" + (r.Step === now ? " now" : "") + shade(r) + (r.IsPartitioned || r.Down?.length ? " broken" : ""),
  }, element("span", { class: "time" }, r.Time.replace("s", "")),
  element("span", { class: "name", style: `margin-left:${width}px` }, (isNetworkFault(r) ? "! " : "") + r.Label)));
  const headings = [...view.Nodes.map((n) => n.Name), label("page.client")].map((name) => element("span", { style: `width:${laneWidth}px` }, name));
  box.replaceChildren(element("div", { class: "lanes" }, ...headings), element("div", { class: "rows" }, ...rowButtons,
    element(":svg", { width, height: rows.length * rowHeight, "aria-hidden": "true" }, ...shapes)));
  const current = box.querySelector(".now");
  box.scrollTop = current ? current.offsetTop - box.clientHeight * 0.6 : 0;
};

// drawOperations draws the clients' latest operations as bars from invocation to return.
const drawOperations = (now) => {
  const from = Math.min(...view.Operations.map((o) => o.Invoke)), percent = (steps) => 98 * steps / Math.max(1, now - from) + "%";
  byId("operations").replaceChildren(...view.Operations.map((o) => element("li", { class: o.IsViolation ? "violated" : !o.Return && "open" },
    (o.IsViolation ? "✗ " : "") + o.Text,
    element("i", { style: `margin-left:${percent(o.Invoke - from)};width:${percent((o.Return || now) - o.Invoke)}` }))));
};

// drawVerdicts lists each property that the run violates, with a button that goes to the
// violation. The other properties are collapsed into one line for each state.
const drawVerdicts = (now) => {
  const item = (p) => element("li", { class: p.State }, p.Text,
    p.ViolatedAt > 0 && p.ViolatedAt !== now && isAvailable(p.ViolatedAt) && button(label("page.go-there"), () => goToStep(p.ViolatedAt)));
  const group = (state, heading) => {
    const members = view.Properties.filter((p) => p.State === state && !p.ViolatedAt);
    return members.length ? [element("li", {}, element("details", {}, element("summary", {}, heading + members.length), element("ul", {}, ...members.map(item))))] : [];
  };
  byId("verdicts").replaceChildren(...view.Properties.filter((p) => p.ViolatedAt).map(item), ...group("open", label("page.open-count")), ...group("holds", label("page.holds-count")));
};

// drawInbox lists the pending events, each with a button for every command that applies to it.
const drawInbox = () => {
  const buttonIDs = { deliver: "page.deliver", drop: "page.drop", duplicate: "page.duplicate", delay: "page.delay" };
  const name = (id) => view.Nodes[id - 1]?.Name;
  fillList("inbox", view.Inbox.length ? view.Inbox.map((item, number) => [
    element("details", {},
      element("summary", {}, element("span", { class: "glyph" }, item.Glyph),
        (item.From ? name(item.From) + "→" : "") + (item.Node ? name(item.Node) + " " : "") + item.Label, element("span", { class: "soft" }, " " + item.Wait)),
      element("p", {}, item.Detail || item.Label)),
    element("span", { class: "commands" }, ...recording ? [] : item.Commands.map((command) => button(label(buttonIDs[command]), () => send({ do: command, number })))),
  ]) : [label("page.inbox-empty")]);
};

// openAddress shows what the page's address refers to: a position, or else the contents.
const openAddress = () => {
  setPlayback(false);
  scrollTo(0, 0);
  lastAddress = location.hash;
  const link = linkInAddress();
  if (recording) goToStep(+(link.step ?? recording.at));
  else if ((link.lang ?? "") !== lang) location.reload();
  else if (link.scenario) send({ do: "open", link });
  else drawContents();
};

// drawLabels fills in the text that never changes: headings, buttons, the legend and the keys.
const drawLabels = () => {
  for (const e of document.querySelectorAll("[data-label]")) e.textContent = label(e.dataset.label);
  for (const e of document.querySelectorAll("[data-aria]")) e.ariaLabel = label(e.dataset.aria);
  fillList("keys", bindings.map(([, keys, id]) => [element("kbd", {}, keys), " " + label(id)]));
  const pageSymbols = [
    ["✉", "page.legend.message"], ["✕", "page.legend.cut"], ["~", "page.legend.changed"], ["?", "page.legend.question"],
    ["↳", "page.legend.fork"], ["✓", "page.legend.holds"], ["✗", "page.legend.violated"], ["·", "page.legend.open"],
  ];
  fillList("legend", [...labels.Legend.map((s) => [s.Glyph, s.Text]), ...pageSymbols.map(([glyph, id]) => [glyph, label(id)])]
    .map(([glyph, text]) => [element("span", { class: "glyph" }, glyph), text]));
};

// startSimulator unpacks and runs the WebAssembly program, which defines the function quorumlab.
const startSimulator = async () => {
  const compressed = Uint8Array.from(atob(simulator), (c) => c.charCodeAt(0));
  const program = new Response(new Blob([compressed]).stream().pipeThrough(new DecompressionStream("gzip")));
  const runtime = new Go();
  runtime.run((await WebAssembly.instantiate(await program.arrayBuffer(), runtime.importObject)).instance);
};

(async () => {
  if (recording) {
    document.querySelector(".live").remove();
    byId("home").removeAttribute("href");
    labels = parseJSON(JSON.stringify(recording.labels));
  } else {
    await startSimulator();
    if (!(labels = request({ do: "labels", link: { lang } }))) return;
    document.documentElement.lang = lang || "en";
    byId("home").href = addressOf({ lang });
  }
  drawLabels();
  byId("loading").remove();
  openAddress();
  addEventListener("hashchange", openAddress);
  addEventListener("resize", () => byId("stepper").hidden || drawDiagram(currentStep()));
})().catch((error) => showError("The page failed to start: " + error));
