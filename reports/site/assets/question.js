// This file draws the page on which the reader asks a question (package coursesite). The text of the question is its only
// state: the menus and the grid show that text, and change it.

// These are the limits of the grid. The text allows longer logs and higher terms.
const gridColumns = 12, gridTerms = 9, gridNodes = [3, 4, 5, 6, 7];

// pen is the term that a click in the grid writes. It erases if it is 0.
let pen = 1;

function questionsSection() {
  const link = (q) => listLink(addressOf({ ask: q.Text, lang }), q.Title, q.Protocol);
  return homeContent().Blackboards && homeSection("questions", label("page.heading.questions"), label("page.about.questions"),
    element("div", { class: "offers" }, element("a", { id: "own-question", class: "button", href: addressOf({ ask: "protocol: raft", lang }) }, label("page.question.own"))),
    element("ul", { class: "columns" }, ...(homeContent().Questions ?? []).map(link)));
}

// questionLines returns the lines of the question. A semicolon ends a line too, except in a title or a comment.
const questionLines = () => byId("question").value.split("\n").flatMap((line) => /^\s*(title[:：]|#)/.test(line) ? line : line.replaceAll("：", ":").split(/[;；]/)).map((line) => line.trim()).filter(Boolean);

const keyOfLine = (line) => line.split(":")[0].trim().toLowerCase().replace(/^s(?=\d+$)/, "n");

// lineOf returns what follows a key in the question, or "".
const lineOf = (key) => questionLines().find((line) => keyOfLine(line) === key)?.replace(/^[^:]*:?\s*/, "") ?? "";

// setLine replaces the line of a key, or removes it if the value is "".
function setLine(key, value) {
  const lines = questionLines(), at = lines.findIndex((line) => keyOfLine(line) === key);
  lines.splice(at < 0 ? lines.length : at, 1, ...value ? [`${key}: ${value}`] : []);
  setQuestion(lines.join("\n"));
}

// setQuestion replaces the text. An answer to the old one would mislead, so it goes.
function setQuestion(text) {
  byId("question").value = text;
  byId("answer").replaceChildren();
  drawBoard();
}

// logOf returns the terms in the line of a node, and the other parts of that line.
function logOf(node) {
  const parts = lineOf(node).split(",").map((part) => part.trim()).filter(Boolean), isLog = (part) => /^(log )?[\d\s:_[\]]+$|^(-|empty|nothing|none)$/.test(part);
  return { terms: parts.filter(isLog).join(" ").replace(/:\d+/g, "").match(/\d+|_/g) ?? [], others: parts.filter((part) => !isLog(part)) };
}

// paintEntry gives an entry the term of the pen, and so any gap before it. The eraser cuts the log there.
function paintEntry(node, index) {
  const { terms, others } = logOf(node);
  if (pen) for (let i = Math.min(index, terms.length); i <= index; i++) terms[i] = pen;
  else terms.splice(index);
  setLine(node, [terms.join(" ") || "empty", ...others].join(", "));
}

const nodeCount = () => clamp(Math.max(+lineOf("nodes") || lineOf("partition").match(/\d+/g)?.length || 3, ...questionLines().map((line) => +keyOfLine(line).match(/^n(\d+)$/)?.[1] || 0)), 2, gridNodes.at(-1));

function setNodeCount(count) {
  for (let id = +count + 1; id <= gridNodes.at(-1); id++) setLine("n" + id, "");
  setLine("nodes", count);
}

// boardMenu returns a labelled menu. Each choice is a value and its text. A current value that is none of them is added.
function boardMenu(id, title, choices, current, onchoice) {
  if (!choices.some(([value]) => value === current)) choices = [...choices, [current, current]];
  const options = choices.map(([value, text]) => element("option", { value, selected: value === current && "" }, homeContent().BoardTitles[text] ?? text));
  return element("label", {}, element("span", { class: "soft" }, title), element("select", { id, onchange: (e) => onchoice(e.target.value) }, ...options));
}

const termColour = (term) => +term > 0 && "colour" + (term - 1) % 6;

function logGrid() {
  const pens = Array.from({ length: gridTerms + 1 }, (_, i) => (i + 1) % (gridTerms + 1)).map((term) => button(term ? String(term) : label("page.question.erase"),
    () => { pen = term; drawBoard(); }, { "data-pen": term, class: classes(termColour(term)), "aria-pressed": String(pen === term) }));
  const rows = Array.from({ length: nodeCount() }, (_, i) => "n" + (i + 1)).map((node) => {
    const { terms } = logOf(node);
    return element("div", {}, element("b", {}, node), ...Array.from({ length: Math.max(gridColumns, terms.length) }, (_, i) => button(terms[i] ?? "", () => paintEntry(node, i),
      { "data-entry": `${node}-${i + 1}`, class: classes(termColour(terms[i])), "aria-label": `${node}, ${i + 1}: ${terms[i] ?? "–"}` })));
  });
  return [paragraph("soft", label("page.question.pen")), element("div", { id: "pens", class: "offers" }, ...pens), element("div", { id: "grid" }, ...rows)];
}

// drawBoard shows the text of the question in the menus and in the grid.
function drawBoard() {
  const boards = homeContent().Blackboards, protocol = lineOf("protocol"), board = boards.find((b) => b.Protocol === protocol.toLowerCase());
  const none = ["", label("page.question.none")], twice = (value) => [String(value), String(value)];
  replaceKeepingFocus(byId("board"),
    element("div", { class: "offers" },
      boardMenu("ask-protocol", label("page.question.protocol"), boards.map((b) => twice(b.Protocol)), protocol, (name) => setQuestion("protocol: " + name)),
      // Without a grid, the settings may decide how many nodes there are.
      boardMenu("ask-nodes", label("page.question.nodes"), gridNodes.map(twice), board?.HasLogs ? String(nodeCount()) : lineOf("nodes"), setNodeCount),
      boardMenu("ask-rule", label("page.question.rule"), [none, ...board?.Rules ?? []], lineOf("rule"), (rule) => setLine("rule", rule)),
      boardMenu("ask-goal", label("page.question.goal"), [none, ...board?.Goals.map(twice) ?? []], lineOf("goal"), (goal) => setLine("goal", goal))),
    ...board?.HasLogs ? logGrid() : [], board && paragraph("soft", board.Notation));
  byId("question").rows = Math.max(4, byId("question").value.split("\n").length + 1);
}

// resultSection returns the answer for one goal of the question with the given text.
function resultSection(text, result, index) {
  const episode = ([event, ...changes], i) => element("li", { value: String(result.Numbers[i]) }, event,
    ...changes.map((change) => element("div", { class: "soft" }, change)));
  return element("section", { "data-verdict": result.Verdict }, element("h3", {}, result.Headline), result.Reason && paragraph("", result.Reason),
    result.Bounds.length > 0 && element("ul", {}, ...result.Bounds.map((bound) => element("li", {}, bound))),
    result.Summary && element("details", { open: index === 0 && "" }, element("summary", {}, result.Summary), element("ol", {}, ...result.Story.map(episode))),
    result.Summary && element("a", { class: "button", href: addressOf({ ask: text, run: String(index + 1), lang }) }, label("page.question.play")));
}

// answerQuestion writes the question into the address, and shows the answer unless the reader has gone on meanwhile.
async function answerQuestion() {
  const text = byId("question").value, place = byId("answer"), waiting = paragraph("soft", label("page.question.searching"));
  history.replaceState(null, "", addressOf({ ask: text, lang }));
  lastAddress = location.hash;
  place.replaceChildren(waiting);
  const parts = await request({ do: "ask", text }).then(
    (answer) => [paragraph("soft setting", answer.Setting.join("\n")), ...answer.Results.map((result, i) => resultSection(text, result, i))],
    (error) => [paragraph("violated", error.message)]);
  if (!waiting.isConnected) return;
  place.replaceChildren(...parts);
  place.scrollIntoView({ block: "nearest" });
}

// showBlackboard shows the page for a question, and answers it if it says more than the protocol.
function showBlackboard(text) {
  view = undefined;
  showPage("blackboard");
  document.title = label("page.heading.questions") + " – quorumlab";
  byId("blackboard").replaceChildren(element("h2", {}, label("page.heading.questions")), element("div", { id: "board" }),
    element("textarea", { id: "question", spellcheck: "false", "aria-label": label("page.question.text"), oninput: () => { byId("answer").replaceChildren(); drawBoard(); } }),
    button(label("page.question.ask"), answerQuestion, { id: "ask", class: "main" }), element("div", { id: "answer", "aria-live": "polite" }));
  setQuestion(text);
  if (questionLines().length > 1) answerQuestion();
}
