"use strict";
// The page draws views (view.go). They come from the simulator, which also takes the reader's
// commands (session.go), or, in an exported page, from the constant `recording` (export.go).
const by = (id) => document.getElementById(id);
let view, words, playing = 0, addressing = 0, followed;
const predictions = {}; // by question
const say = (text) => words?.Labels[text] ?? text;

// make creates an element; an SVG element if its name starts with a colon.
const make = (name, attributes = {}, ...children) => {
  const e = name[0] === ":" ? document.createElementNS("http://www.w3.org/2000/svg", name.slice(1)) : document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (typeof value === "function") e[key] = value;
    else if (value !== undefined && value !== false) e.setAttribute(key, value);
  }
  e.append(...children.filter((c) => c !== undefined && c !== false));
  return e;
};
const button = (text, onclick, attributes) => make("button", { onclick, ...attributes }, text);

const list = (id, items) => by(id).replaceChildren(...items.map((item) => make("li", {}, ...[item].flat())));
const parse = (json) => JSON.parse(json, (_, value) => value ?? []); // Go writes an empty list as null

// ask gives the simulator a command and returns its answer; send shows the answer.
const ask = (command) => {
  const answer = parse(quorumlab(JSON.stringify(command)));
  return answer.error ? complain(answer.error) : answer;
};
const send = (command) => show(ask(command));
const complain = (text) => by(by("stepper").hidden ? "contents" : "told").prepend(make("p", { class: "violated", role: "alert" }, text));

// A recording has each view as a patch to the one before.
const patched = (value, patch) => {
  if (Array.isArray(patch)) return patch[0];
  const copy = Array.isArray(value) ? [...value] : { ...value };
  for (const name in patch) copy[name] = patched(copy[name], patch[name]);
  return copy;
};
const views = [];
recording?.patches.forEach((patch) => views.push(patched(views.at(-1), patch)));
const first = recording?.first ?? 0, last = () => recording ? first + views.length - 1 : view.Last, step = () => +view.Link.step;
const go = (number) => recording ? show(parse(JSON.stringify(views[Math.max(first, Math.min(number, last())) - first]))) : send({ do: "go", number });

// next reveals the answer to a question, or goes to the next moment that matters; at the end, to the next run or lesson.
const next = () => {
  if (by("reveal")) by("reveal").click();
  else if (step() < last() || recording) go(view.Moments.find((m) => m > step()) ?? last());
  else if (view.Next.name) location.hash = lesson(view.Next.name);
  else nextRun();
};
const nextRun = () => send({ do: "line", number: (view.Lines.indexOf(view.Link.run) + 1) % view.Lines.filter((l) => l[0] !== "↳").length });
const violations = () => view.Verdicts.map((v) => v.First).filter((s) => s > 0 && s >= first && s <= last()).sort((a, b) => a - b);
const violation = (found) => found ? go(found) : complain(say("nothing is violated in this run"));
const panel = (id) => { by(id).open = true; by(id).scrollIntoView({ block: "center" }); };
const dialog = (...children) => {
  by("dialog").replaceChildren(make("form", { method: "dialog" }, ...children, make("button", {}, say("Close"))));
  by("dialog").showModal();
};
const chooseNode = (verb, title) => dialog(make("h2", {}, say(title)), ...view.Nodes.map((n, i) => button(n.Name, () => send({ do: verb, node: i + 1 }))));

// terms explains the terms that are on the page; typing finds all others.
const terms = () => {
  const text = ["title", "told", "facts", "verdicts"].map((id) => by(id).innerText).join(" "), page = " " + text.toLowerCase().replace(/[^\w-]+/g, " ") + " ";
  const find = (typed) => list("terms", words.Terms
    .filter((t) => t.names.some((name) => typed ? name.toLowerCase().includes(typed) : /^[\w -]+$/.test(name) ? page.includes(` ${name.toLowerCase()} `) : text.includes(name)))
    .map((t) => [make("b", {}, t.names.join(", ")), ": " + t.meaning]));
  dialog(make("input", { type: "text", placeholder: say("Find a term"), oninput: (e) => find(e.target.value.toLowerCase()) }), make("ul", { id: "terms" }));
  find("");
};

// The keys are those of the terminal. A button with data-key does what that key does.
const keys = [
  [["n"], "n", "the next narration, question, fault or violation; at the end, the next run or lesson", next],
  [["N"], "N", "the previous narration, question, fault or violation", () => go(view.Moments.findLast((m) => m < step()) ?? 0)],
  [["l", "ArrowRight"], "l →", "one step forward", () => go(step() + 1)],
  [["h", "ArrowLeft"], "h ←", "one step back", () => go(step() - 1)],
  [["g", "Home"], "g", "to the start", () => go(0)],
  [["G", "End"], "G", "to the end", () => go(last())],
  [[" "], "space", "play or pause; playing stops at questions and violations", () => play(!playing)],
  [["v"], "v", "to the next violation, with its reason", () => violation(violations().find((s) => s > step()) ?? violations()[0])],
  [["V"], "V", "to the previous violation", () => violation(violations().findLast((s) => s < step()) ?? violations()[0])],
  [["a"], "a", "answer the question: predict, then see what happens", () => by("prediction")?.focus()],
  [["i"], "i", "explain the terms and signs on the screen; type to find others", terms],
  [["s"], "s", "the whole state of every node", () => panel("whole")],
  [[..."1234567"], "1–7", "panels: inbox, diagram, inspector, difference, history, verdicts, nodes", (key) => panel(["next", "diagram", "told", "difference", "history", "judged", "glance"][key - 1])],
  [["?"], "?", "Signs and keys", () => panel("help")],
  ...recording ? [] : [
    [["X"], "X", "prevent the last planned fault before this step", () => send({ do: "prevent" })],
    [["c"], "c", "crash a node", () => chooseNode("crash", "crash which node?")],
    [["r"], "r", "restart a node", () => chooseNode("restart", "restart which node?")],
    [["P"], "P", "isolate a node", () => chooseNode("isolate", "isolate which node?")],
    [["H"], "H", "heal all partitions", () => send({ do: "heal" })],
    [["z"], "z", "undo your last intervention (the branch stays)", () => send({ do: "undo" })],
    [["Z"], "Z", "redo", () => send({ do: "redo" })],
    [["R"], "R", "the next run of the scenario", nextRun],
    [["q"], "q", "back to the contents", () => by("home").click()],
  ],
];
const press = (key) => {
  const found = keys.find(([all]) => all.includes(key));
  if (found && key !== " ") play(false);
  if (found) found[3](key);
  if ("nNvVX".includes(key) && by("told").getBoundingClientRect().top < by("bar").getBoundingClientRect().bottom) scrollTo(0, 0); // there is something to read
  return found;
};
document.addEventListener("keydown", (e) => {
  if (by("stepper").hidden || by("dialog").open || e.ctrlKey || e.metaKey || e.altKey || e.target.matches("input[type=text], select")) return;
  if ((e.key === " " || e.key === "Enter") && e.target.closest("button, summary, a, [role=button]")) return;
  if (press(e.key)) e.preventDefault();
});
for (const b of document.querySelectorAll("[data-key]")) b.onclick = () => press(b.dataset.key);
by("slider").oninput = (e) => go(+e.target.value);
by("whole").ontoggle = (e) => recording || send({ do: "whole", number: +e.target.open });

// play takes two steps a second. It stops at the end, at questions and at violations.
const play = (on) => {
  clearInterval(playing);
  playing = on ? setInterval(() => {
    go(step() + 1);
    if (step() >= last() || view.Reasons.length || by("prediction")) play(false);
  }, 500) : 0;
  document.querySelector('[data-key=" "]').textContent = say(on ? "Stop" : "Play");
};

const addressed = () => Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
const lang = addressed().lang ?? "";
const address = (link) => "#" + new URLSearchParams(Object.entries(link).filter(([, value]) => value));
const lesson = (scenario) => address({ scenario, seed: "1", lang });
const otherLanguage = () => button(lang ? "English" : "中文", () => {
  history.replaceState(null, "", address({ ...by("stepper").hidden ? {} : view.Link, lang: lang ? "" : "zh" }));
  location.reload();
});

// done returns the lessons that the reader has finished, after adding one. A browser may forbid storage.
const done = (...finished) => {
  try {
    return (localStorage.quorumlab = [...new Set([...(localStorage.quorumlab ?? "").split(" "), ...finished])].join(" ").trim()).split(" ").filter(Boolean);
  } catch { return []; }
};

// contents lists the chapters of the course; the rest of the library is one click further.
const contents = () => {
  const chapters = ask({ do: "contents" }), finished = done(), here = chapters.flatMap((c) => c.lessons).find((l) => !finished.includes(l.name));
  const entry = (l, note) => make("a", { href: lesson(l.name), class: l === here && "here" },
    (finished.includes(l.name) ? "✓ " : l === here ? say(finished.length ? "next: " : "start here: ") : "") + l.title, make("span", { class: "soft" }, note));
  let library;
  const find = (typed) => list("library", (library ??= ask({ do: "library" }))
    .filter((l) => typed.toLowerCase().split(" ").every((word) => `${l.name} ${l.title}`.toLowerCase().includes(word))).map((l) => entry(l, l.name)));
  by("contents").replaceChildren(make("p", {}, say("Every lesson is a run of a protocol, executed by this page. Step through it, cut links, crash nodes, and see what happens.")),
    ...chapters.flatMap((c, i) => [make("h2", {}, `${i + 1}. ${c.title}`), make("ul", {}, ...c.lessons.map((l) => make("li", {}, entry(l, `${l.minutes} ${say("min")}`))))]),
    make("h2", {}, say("all scenarios")), make("input", { type: "text", placeholder: say("Find a scenario"), onfocus: (e) => find(e.target.value), oninput: (e) => find(e.target.value) }), make("ul", { id: "library" }));
  by("title").textContent = say("A lab for consensus protocols");
  by("choices").replaceChildren(otherLanguage());
  by("stepper").hidden = !(by("contents").hidden = false);
};

const show = (answer) => {
  if (!answer) return;
  view = answer;
  by("contents").hidden = !(by("stepper").hidden = false);
  document.title = view.Title + " – quorumlab";
  by("title").textContent = view.Title;
  by("choices").replaceChildren(...recording ? [make("span", { class: "soft" }, `${view.Link.run} · ${view.Source}`)] : [make("select", {
    "aria-label": say("branches"), title: view.Run, onchange: (e) => send({ do: "line", number: e.target.selectedIndex }),
  }, ...view.Lines.map((name, i) => make("option", { selected: i === view.Line && "" }, name))), otherLanguage()], button(say("Copy link"), copy, { id: "copy" }));
  Object.assign(by("slider"), { min: first, max: last(), value: step() });
  by("where").textContent = `${step()}/${view.Last} · ${view.Time} ${view.Hash}`;
  by("signs").replaceChildren(...view.Signs.filter((s) => s.Step >= first && s.Step <= last()).map((s) => make("span", {
    style: `left:${100 * (s.Step - first) / Math.max(1, last() - first)}%`, title: s.Text, class: s.Glyph === "✗" && "bad",
  }, s.Glyph)));
  [told, picture, facts, diagram, operations, verdicts, inbox].forEach((draw) => draw(step()));
  list("changes", view.Changes);
  list("state", view.Nodes.flatMap((n) => n.Fields.map((field) => [make("b", {}, n.Name), " " + field])));
  if (!recording && view.Finished) done(view.Link.scenario);
  clearTimeout(addressing); // browsers refuse to write many addresses a second
  addressing = setTimeout(remember, 250);
};
// remember writes the position into the address, unless the reader has just chosen another address:
// the browser reports that a moment later, and the choice would be lost.
const remember = () => {
  if (by("stepper").hidden || location.hash !== followed) return;
  history.replaceState(null, "", address(recording ? { step: view.Link.step } : view.Link));
  followed = location.hash;
};
const copy = async () => {
  remember();
  try {
    await navigator.clipboard.writeText(location.href);
    by("copy").textContent = say("Copied");
  } catch { complain(say("The address of this page is the link: copy it from there.")); }
};

// told shows what there is to read: the introduction, a violation, narration or a question, the ending.
const told = (now) => {
  const line = (kind, ...children) => make("p", { class: kind }, ...children), key = (k, text) => button(text, () => press(k), { "data-does": k });
  const lines = view.Reasons.slice(0, 2).map((r) => line("violated", r)), cue = view.Cue, question = view.Link.run + cue.Text;
  if (now === 0) lines.push(line("about", view.About), line("", make("b", {}, view.Run)));
  if (lines.length && now > 0 && !recording && view.Signs.some((s) => s.Glyph === "!" && s.Step <= now)) lines.push(key("X", say("Prevent the last fault")));
  if (view.Message) lines.push(line("message", view.Message + " ", key("z", say("Undo"))));
  if (cue.Answer && cue.Step === now && !(question in predictions)) {
    lines.push(line("say", cue.Text), make("form", { onsubmit: (e) => { e.preventDefault(); predictions[question] = by("prediction").value; told(now); } },
      make("input", { type: "text", id: "prediction", placeholder: say("what do you think? "), autocomplete: "off" }), make("button", { id: "reveal" }, say("Show the answer"))));
  } else if (cue.Answer) {
    lines.push(line("soft", cue.Text), line("say", (predictions[question] ? `${say("You said: ")}${predictions[question]}. ` : "") + say("In fact: ") + cue.Answer));
  } else if (cue.Text) lines.push(line("say", cue.Text));
  if (view.GivenUp) lines.push(line("", make("b", {}, view.GivenUp)));
  if (now === view.Last && !recording) {
    lines.push(...view.Try.map((t) => key(t.Key, t.Text)), key("n", view.Next.name ? say("Next lesson: ") + view.Next.title : say("the next run of the scenario")));
  }
  by("told").replaceChildren(...lines, line("happened", view.Happened));
};

// picture draws nodes in a circle, their links, and what is under way on them.
const picture = () => {
  const n = view.Nodes.length, many = n > 9, wide = 360, high = n < 3 ? 70 : 210;
  const at = view.Nodes.map((_, i) => {
    const a = 2 * Math.PI * i / n - (n < 3 ? Math.PI : Math.PI / 2);
    return [wide / 2 + (wide / 2 - 50) * Math.cos(a), high / 2 + (high / 2 - 30) * Math.sin(a)];
  });
  const cut = (i, j) => (view.Cut || []).some((p) => p.From === i + 1 && p.To === j + 1);
  const acts = (label, command) => recording ? {} : ({
    role: "button", tabindex: 0, "aria-label": label, onclick: () => send(command),
    onkeydown: (e) => { if (e.key === "Enter" || e.key === " ") { e.preventDefault(); e.stopPropagation(); send(command); } },
  });
  const parts = [];
  for (let i = 0; i < n; i++) for (let j = i + 1; j < n; j++) {
    const [a, b, broken] = [at[i], at[j], cut(i, j) || cut(j, i)];
    if (many && !broken) continue;
    const place = { x1: a[0], y1: a[1], x2: b[0], y2: b[1] }, names = `${view.Nodes[i].Name} – ${view.Nodes[j].Name}`;
    parts.push(make(":g", { class: broken ? "link cut" : "link", ...acts(say(broken ? "Heal" : "Cut") + " " + names, { do: broken ? "mend" : "cut", node: i + 1, peer: j + 1 }) },
      make(":line", { ...place, class: "touch" }), make(":line", place),
      broken && make(":text", { x: (a[0] + b[0]) / 2, y: (a[1] + b[1]) / 2 }, cut(i, j) && cut(j, i) ? "✕" : cut(i, j) === (a[0] < b[0]) ? "✕→" : "←✕")));
  }
  const count = {};
  view.Inbox.forEach((item, number) => {
    if (item.Kind !== "message" || !item.From) return;
    const pair = item.From + " " + item.Node, k = count[pair] = (count[pair] || 0) + 1;
    if (k > 3) return;
    const [a, b] = [at[item.From - 1], at[item.Node - 1]], t = 0.78 - 0.13 * k, off = 11;
    const long = Math.hypot(b[0] - a[0], b[1] - a[1]);
    parts.push(make(":text", {
      class: "letter", x: a[0] + (b[0] - a[0]) * t - (b[1] - a[1]) / long * off, y: a[1] + (b[1] - a[1]) * t + (b[0] - a[0]) / long * off,
      ...acts(`${say("Now")}: ${item.Name}`, { do: "deliver", number }),
    }, make(":title", {}, item.Name), "✉"));
  });
  view.Nodes.forEach((node, i) => parts.push(make(":g", { class: "node " + (node.State || ""), transform: `translate(${at[i]})`,
    ...acts(say(node.State === "down" ? "Restart" : "Crash") + " " + node.Name, { do: node.State === "down" ? "restart" : "crash", node: i + 1 }) },
  make(":title", {}, `${node.Name} ${node.Label}`), ...(many ? [make(":circle", { r: 8 })] : [
    make(":rect", { x: -42, y: -19, width: 84, height: 38, rx: 19 }), make(":text", { y: node.State ? -6 : 0 }, node.Name),
    make(":text", { y: 9, class: "state" }, node.Label)]))));
  by("picture").replaceChildren(make(":svg", { viewBox: `0 0 ${wide} ${high}` }, ...parts));
};

const facts = () => {
  const names = view.Facts[0]?.Values.length === view.Nodes.length ? view.Nodes : []; // a model has one state for all
  by("facts").replaceChildren(make("tr", {}, make("td"), ...names.map((n) => make("th", { scope: "col" }, n.Name + ({ down: " ✖", paused: " ‖" }[n.State] ?? "")))),
    ...view.Facts.map((f) => make("tr", {}, make("th", { scope: "row" }, f.Name), ...f.Values.map((value, i) => make("td", { class: f.Changed[i] && "changed" }, value)))));
};

// diagram draws a lane a node, and one for the clients, time downward: a line a step.
const diagram = (now) => {
  const rows = recording ? recording.rows.filter((r) => r.Step >= now - 40 && r.Step <= now + 30) : view.Rows;
  const past = (r) => view.Past.includes(r.Step), high = 24, lanes = view.Nodes.length + 1, box = by("diagram");
  const gap = Math.max(16, Math.min(72, (box.clientWidth - 60) * 0.45 / lanes)), wide = gap * lanes;
  const x = (node) => gap * ((node || lanes) - 0.5), y = (step) => (step - rows[0].Step + 0.5) * high;
  const parts = [];
  const line = (x1, y1, x2, y2, kind) => parts.push(make(":line", { x1, y1, x2, y2, class: kind }));
  for (const r of rows) {
    for (let lane = 1; lane <= lanes; lane++) {
      line(x(lane), y(r.Step) - high / 2, x(lane), y(r.Step) + high / 2, "lane" + ((r.Down || []).includes(lane) ? " down" : ""));
    }
  }
  for (const r of rows) {
    const shade = (past(r) ? " past" : "") + (r.Step > now ? " later" : ""), to = r.Mark === "answer" ? 0 : r.Node;
    if (r.Mark === "request" || r.Mark === "answer") { // a client stands beside its node: its calls cross no link
      const at = x(r.Node || r.From);
      line(at + 6, y(r.Step), at + gap * 0.45, y(r.Step), "call" + shade);
    } else if (r.From) {
      line(x(r.From), r.Cause ? Math.max(y(r.Cause), -high) : y(r.Step), x(to) - Math.sign(x(to) - x(r.From)) * 8, y(r.Step), "message" + shade);
    }
    if (r.Node || r.Mark !== "fault") parts.push(make(":text", { x: x(to), y: y(r.Step), class: r.Mark + (r.Step > now ? " later" : "") }, r.Glyph));
  }
  const list = rows.map((r) => button("", () => go(r.Step), {
    class: "row" + (r.Step === now ? " now" : r.Step > now ? " later" : "") + (past(r) ? " past" : "") + (r.Cut || r.Down?.length ? " broken" : ""),
    "aria-current": r.Step === now && "step",
  }));
  rows.forEach((r, i) => list[i].append(make("span", { class: "time" }, r.Time.replace("s", "")), make("span", { class: "name", style: `margin-left:${wide}px` }, (r.Node || r.Mark !== "fault" ? "" : "! ") + r.Name)));
  const names = [...view.Nodes.map((n) => n.Name), say("client")].map((name) => make("span", { style: `width:${gap}px` }, name));
  box.replaceChildren(make("div", { class: "lanes" }, ...names), make("div", { class: "rows" }, ...list,
    make(":svg", { width: wide, height: rows.length * high, "aria-hidden": "true" }, ...parts)));
  const here = box.querySelector(".now");
  box.scrollTop = here ? here.offsetTop - box.clientHeight * 0.6 : 0;
};

// operations draws the clients' last operations as bars from invocation to return.
const operations = (now) => {
  const from = Math.min(...view.Operations.map((o) => o.Invoke)), percent = (steps) => 98 * steps / Math.max(1, now - from) + "%";
  by("operations").replaceChildren(...view.Operations.map((o) => make("li", { class: o.Offends ? "violated" : !o.Return && "open" },
    `${o.Offends ? "✗ " : ""}${o.Client} ${o.Text} → ${o.Outcome || "…"}`, make("i", { style: `margin-left:${percent(o.Invoke - from)};width:${percent((o.Return || now) - o.Invoke)}` }))));
};

// verdicts shows each violation with a button that goes there, and folds up the rest.
const verdicts = (now) => {
  const verdict = (v) => make("li", { class: v.State }, v.Text, v.First !== now && violations().includes(v.First) && button(say("Go there"), () => go(v.First)));
  const folded = (state, glyph) => {
    const all = view.Verdicts.filter((v) => v.State === state && !v.First);
    return all.length ? [make("li", {}, make("details", {}, make("summary", {}, `${glyph} ${say(state)}: ${all.length}`), make("ul", {}, ...all.map(verdict))))] : [];
  };
  by("verdicts").replaceChildren(...view.Verdicts.filter((v) => v.First).map(verdict), ...folded("open", "·"), ...folded("holds", "✓"));
};

const inbox = () => {
  const names = { deliver: "Now", drop: "Drop", duplicate: "Twice", delay: "Later" };
  const name = (id) => view.Nodes[id - 1]?.Name;
  list("inbox", view.Inbox.length ? view.Inbox.map((item, number) => [
    make("details", {}, make("summary", {}, make("span", { class: "glyph" }, item.Glyph),
      (item.From ? name(item.From) + "→" : "") + (item.Node ? name(item.Node) + " " : "") + item.Name, make("span", { class: "soft" }, " " + item.When)),
    make("p", {}, item.Detail || item.Name)),
    make("span", { class: "verbs" }, ...recording ? [] : item.Verbs.map((verb) => button(say(names[verb]), () => send({ do: verb, number })))),
  ]) : [say("no events are pending")]);
};

// follow opens what the address says.
const follow = () => {
  play(false);
  scrollTo(0, 0);
  followed = location.hash;
  const link = addressed();
  if (recording) go(+(link.step ?? recording.at));
  else if ((link.lang ?? "") !== lang) location.reload();
  else if (link.scenario) send({ do: "open", link });
  else contents();
};

// label translates the labels of the page, and fills in the legend and the keys.
const label = () => {
  for (const e of document.querySelectorAll("#stepper :is(h2, summary, button, button *, p)")) if (!e.children.length) e.textContent = say(e.textContent);
  for (const e of document.querySelectorAll("[aria-label]")) e.ariaLabel = say(e.ariaLabel);
  list("keys", keys.map(([, key, does]) => [make("kbd", {}, key), " " + say(does)]));
  list("legend", [...words.Legend.map((s) => [s.Glyph, s.Text]), ["✉", "a message in flight"], ["✕", "a link is cut"], ["~", "changed by this step"], ["?", "on the scrubber: a question"], ["↳", "on the scrubber: where this branch starts"], ["✓", "a property holds"], ["✗", "a property is violated"], ["·", "a property is not decided yet"]]
    .map(([glyph, text]) => [make("span", { class: "glyph" }, glyph), say(text)]));
};

(async () => {
  if (recording) {
    document.querySelector(".live").remove();
    by("home").removeAttribute("href");
    words = parse(JSON.stringify(recording.words));
  } else {
    const packed = Uint8Array.from(atob(simulator), (c) => c.charCodeAt(0));
    const program = new Response(new Blob([packed]).stream().pipeThrough(new DecompressionStream("gzip")));
    const runtime = new Go();
    runtime.run((await WebAssembly.instantiate(await program.arrayBuffer(), runtime.importObject)).instance);
    if (!(words = ask({ do: "words", link: { lang } }))) return;
    document.documentElement.lang = lang || "en";
    by("home").href = address({ lang });
  }
  label();
  by("loading").remove();
  follow();
  addEventListener("hashchange", follow);
  addEventListener("resize", () => by("stepper").hidden || diagram(step()));
})().catch((error) => complain("The page does not start: " + error));
