// This file draws the panel in which the reader plays a challenge (package coursesite), and lists the challenges
// on the home page.

// progressName returns the name under which a solved challenge is stored among the completed lessons.
const progressName = (name) => "challenge/" + name;

// remembered stores a value in the browser if one is given, and returns the stored one. It returns "" if there is none, or
// if the browser forbids storage. Each site has its own values, also when several are on one server or on disk.
function remembered(name, value) {
  try {
    const key = `quorumlab ${location.pathname} ${name}`;
    if (value !== undefined) localStorage.setItem(key, value);
    return localStorage.getItem(key) ?? "";
  } catch { return value ?? ""; }
}

// studentID is the ID by which a personal course varies its challenges, or "".
let studentID = pageData.Home?.Course?.personal ? remembered("student") : "";

const challengeAddress = (name, student) => addressOf({ challenge: name, student, lang });

// solutionName returns the name under which the address of a student's solution is remembered.
const solutionName = (name, student) => `solution ${name} ${student.toLowerCase()}`;

// download saves addresses as a text file, which `quorumlab grade` checks.
function download(name, addresses) {
  saveFile(name + ".txt", addresses.map((address) => location.href.split("#")[0] + address + "\n").join(""));
}

function challengesSection() {
  const all = homeContent().Challenges ?? [], list = element("ul", { class: "columns" });
  const solutions = () => all.map((c) => remembered(solutionName(c.Name, studentID))).filter(Boolean);
  const homework = button(label("page.challenge.homework"), () => download(studentID || "homework", solutions()), { id: "download-homework" });
  const isSolved = (c) => studentID ? remembered(solutionName(c.Name, studentID)) : completedLessons().includes(progressName(c.Name));
  const draw = () => {
    list.replaceChildren(...all.map((c) => listLink(challengeAddress(c.Name, studentID), (isSolved(c) ? "✓ " : "") + c.Title, c.Par)));
    homework.hidden = !solutions().length;
  };
  const oninput = (e) => { studentID = remembered("student", e.target.value.trim()); draw(); };
  const student = element("label", {}, label("page.challenge.student"), element("input", { id: "student", type: "text", value: studentID, spellcheck: "false", oninput }));
  draw();
  return all.length > 0 && homeSection("challenges", label("page.heading.challenges"), label("page.about.challenges"),
    element("div", { id: "homework", class: "offers" }, pageData.Home.Course?.personal && student, homework), list);
}

// listedMoves returns the moves that have a line of their own. A drop shares the line of its message's
// delivery.
const listedMoves = () => view.Challenge.Moves.filter((move) => move.Kind !== "drop" || !findMove("deliver", move.Message));

// findMove returns the move that delivers or drops a message, if there is one.
const findMove = (kind, message) => view.Challenge.Moves.find((move) => move.Kind === kind && move.Message === message);

// sendOnce sends a command unless another is still in flight, which may change the position to which this
// one refers.
const sendOnce = (command) => byId("task").ariaBusy === "true" || sendInChallenge(command);

// sendInChallenge sends a command, and marks the panel as busy until it shows the result.
async function sendInChallenge(command) {
  byId("task").ariaBusy = true;
  if (command.do === "hint") byId("advice").textContent = label("page.challenge.searching");
  await send(command);
  byId("task").ariaBusy = false;
}

const playMove = (move) => move && sendOnce({ do: "move", text: move.ID });

// moveLine returns the buttons for one listed move. Pointing at them marks the message in the picture.
function moveLine(move, index) {
  const mark = (isOn) => () => byId("messages").querySelector(`[data-id="${move.Message}"]`)?.toggleAttribute("data-marked", isOn);
  const moveButton = (m, ...content) => element("button", {
    type: "button", "data-move": m.ID, class: classes(m.ID === view.Challenge.Hint.Move && "hinted"), title: m.Text, onclick: () => playMove(m),
    onpointerenter: mark(true), onpointerleave: mark(false), onfocus: mark(true), onblur: mark(false),
  }, ...content);
  const drop = move.Kind === "deliver" && findMove("drop", move.Message);
  return element("li", {}, moveButton(move, element("b", {}, String(index + 1)), element("span", {}, move.Text)), drop && moveButton(drop, label("page.challenge.drop")));
}

function downloadSolution() {
  saveAddress();
  download(view.Link.challenge, [view.Challenge.Address]);
}

// solvedParts returns the checker's verdict, the explanation, and the ways to hand in and to go on.
function solvedParts(c) {
  const all = homeContent().Challenges, next = all[all.findIndex((other) => other.Name === view.Link.challenge) + 1];
  const copy = button(label("page.copy-link"), async () => {
    await copyLink();
    if (byId("copy").classList.contains("done")) copy.textContent = label("page.copied");
  });
  return [
    paragraph("violated", c.Violation), paragraph("explanation", c.Explanation),
    element("div", { class: "offers" }, copy, button(label("page.challenge.download"), downloadSolution, { id: "download" }),
      next && element("a", { class: "button main", href: challengeAddress(next.Name, view.Link.student) }, label("page.challenge.next"))),
  ];
}

// drawChallenge shows the panel of the challenge, or hides it if none is open.
function drawChallenge() {
  const c = view.Challenge, panel = byId("task");
  document.body.classList.toggle("challenge", Boolean(c));
  panel.hidden = !c;
  if (!c) return;
  if (c.IsSolved) completedLessons(progressName(view.Link.challenge));
  if (c.IsSolved) remembered(solutionName(view.Link.challenge, view.Link.student), c.Address);
  // The introduction is open at first. It closes at the first move, unless the reader opens it again.
  const isOpen = !c.IsSolved && (!c.Played.length || panel.dataset.moves !== "0" && Boolean(byId("introduction")?.open));
  const tool = (id, text, command, isOff) => button(text, () => sendOnce({ do: command }), { id, disabled: isOff && "" });
  const hadFocus = panel.contains(document.activeElement), focusedID = document.activeElement.id;
  panel.replaceChildren(
    element("div", { id: "game" },
      paragraph("goal", c.Goal),
      element("details", { id: "introduction", open: isOpen && "" }, element("summary", {}, label("page.challenge.introduction")), paragraph("", c.Introduction)),
      element("p", { id: "score", tabindex: -1, class: classes(c.IsSolved && "solved") }, (c.IsSolved ? "✓ " : "") + c.Score, !c.IsSolved && element("span", { class: "soft" }, c.Limits)),
      ...c.IsSolved ? solvedParts(c) : [c.Moves.length ? element("ul", { id: "moves" }, ...listedMoves().map(moveLine)) : paragraph("", label("page.challenge.no-moves"))],
      c.Played.length > 0 && element("ol", { id: "played", reversed: "", "aria-label": label("page.challenge.played") },
        ...c.Played.map((move) => element("li", {}, move.Text, ...move.Consequences.map((text) => element("div", { class: "soft" }, text)))).reverse())),
    element("p", { id: "advice", role: "status" }, c.Hint.Text),
    element("div", { class: "offers" }, tool("hint", label("page.challenge.hint"), "hint", c.IsSolved),
      tool("undo", label("page.challenge.undo"), "undo", !c.Played.length), tool("start-over", label("page.challenge.restart"), "start-over", !c.Played.length)));
  Object.assign(panel, { ariaBusy: false }).dataset.moves = c.Played.length;
  const hinted = panel.querySelector(".hinted");
  hinted?.scrollIntoView({ block: "nearest" });
  if (hadFocus) (hinted ?? panel.querySelector(`[id="${focusedID}"]:enabled`) ?? panel.querySelector("[data-move]") ?? byId("score")).focus({ preventScroll: true });
}

// handleChallengeKey plays the listed move with the key's number, or presses the button for the key.
function handleChallengeKey(e) {
  const id = { h: "hint", u: "undo", r: "start-over", q: "home" }[e.key];
  if (id) byId(id).click();
  else if (/^[1-9]$/.test(e.key)) playMove(listedMoves()[e.key - 1]);
}
