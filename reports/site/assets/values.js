// This file draws Values (values.go): one cluster or two with the values of their nodes, and the requests and faults.

// chosenLevel is the level of detail that the reader has chosen, or "" for that of the run.
let chosenLevel = "";

const currentLevel = () => view.Values ? chosenLevel || view.Level : "messages";

// showsClusters reports whether the clusters take the place of the picture, which has room for only one.
const showsClusters = () => currentLevel() === "values" || view.Values?.Clusters.length > 1;

function switchLevel() {
  if (!view.Values) return;
  chosenLevel = currentLevel() === "values" ? "messages" : "values";
  perform("busy", () => showView(view));
}

function drawValues() {
  const isValues = currentLevel() === "values";
  document.body.dataset.level = currentLevel();
  document.body.classList.toggle("clusters", showsClusters());
  Object.assign(byId("level"), { hidden: !view.Values, textContent: label(isValues ? "page.level.messages" : "page.level.values") });
  if (!showsClusters()) return byId("values").replaceChildren();
  const { Clusters } = view.Values;
  replaceKeepingFocus(byId("values"), element("div", { id: "clusters", class: classes(Clusters.length > 1 && "pair", (view.Picture.Nodes.length > 3 || Clusters[0].Money) && "large") }, ...Clusters.map(clusterElement)), actionTable());
  scrollToCurrentAction();
}

function scrollToCurrentAction() {
  const list = byId("actions"), current = list?.querySelector(".current");
  if (current) list.scrollTop = current.offsetTop + 2 * current.offsetHeight - list.clientHeight;
}

function clusterElement(cluster, index) {
  const nodes = cluster.Sides.flatMap((side) => side.Nodes), isPair = view.Values.Clusters.length > 1;
  const parts = cluster.Sides.flatMap((side, i) => [i > 0 && cutElement(), sideElement(side)]);
  const offersCut = isPlayground() && !view.Link.question && cluster.Sides.length === 1 && !view.Values.Actions.length;
  if (offersCut) parts.push(element("div", { class: "side empty" }, label("page.values.drop")));
  const longest = Math.max(2, ...nodes.flatMap((node) => node.HasFacts ? [] : node.Lines).map(textWidth));
  const style = `--columns:${Math.min(nodes.length, 8) + 0.5 * (cluster.Sides.length - 1) + offersCut};--letters:${Math.min(longest, 9)}`;
  return element("section", { class: classes("cluster", (!view.Values.Key || longest > 4) && "cards"), style },
    isPlayground() ? designHeading(index) : cluster.Title && element("h2", {}, cluster.Title),
    element("div", { class: "sides" }, ...parts),
    cluster.Cuts && paragraph("cuts", "✕ " + cluster.Cuts),
    cluster.Money && paragraph("money", cluster.Money),
    element("p", { class: "verdict", "data-outcome": cluster.Verdict.Outcome }, cluster.Verdict.Text),
    isPair && currentLevel() === "messages" && rowList(cluster.Rows, nodes.toSorted((a, b) => a.ID - b.ID)));
}

function cutElement() {
  const points = Array.from({ length: 11 }, (_, i) => `${i % 2 ? 9 : 1},${10 * i}`).join(" ");
  return element(":svg", { class: "cut", viewBox: "0 0 10 100", preserveAspectRatio: "none", role: "img", "aria-label": label("page.values.cut") },
    element(":polyline", { points }));
}

function sideElement(side) {
  return element("div", { class: "side", "data-peer": side.Nodes[0].ID, style: `flex-grow:${side.Nodes.length}` },
    element("div", {}, ...side.Nodes.map(valueNode)), side.LacksLeader && paragraph("no-leader", label("page.values.no-leader")));
}

function valueNode(node) {
  const lines = node.Lines.length ? node.Lines : [node.Status === "down" ? "✕" : ""], key = view.Values.Key;
  const value = element("span", { class: classes("value", node.HasFacts && "has-facts", node.Shade > 0 && "written colour" + (node.Shade - 1) % 6) },
    key && node.Lines.length > 0 && !node.HasFacts && element("small", {}, key + " ="), ...lines.map((line) => element("b", {}, ...line.split(/(?<==)/).flatMap((part) => [part, element("wbr")]))));
  const control = element("button", {
    type: "button", class: node.Status, "data-node": node.ID, disabled: !canIntervene() && "",
    onclick: () => control.wasDragged || openActions(control, node.Name, { node: node.ID }), onpointerdown: (e) => dragNode(e, control, node),
  }, element("b", {}, (node.Status === "leader" ? "★ " : "") + node.Name), value, element("span", { class: "note" }, node.Note));
  return element("div", { class: "replica" }, control, node.Request && element("p", { class: "request", "data-outcome": node.Answer.Outcome },
    element("small", {}, node.Client), element("span", {}, node.Request), element("b", {}, node.Answer.Text)));
}

// dragNode moves a node to the side on which the reader drops it, or to a side of its own if that is none.
function dragNode(start, control, node) {
  if (start.button !== 0 || control.disabled) return;
  control.wasDragged = false;
  control.setPointerCapture(start.pointerId);
  control.onpointermove = (e) => {
    const x = e.clientX - start.clientX, y = e.clientY - start.clientY;
    control.wasDragged ||= Math.hypot(x, y) > control.offsetWidth / 2; // Less is a click that has slipped.
    if (control.wasDragged) control.style.translate = `${x}px ${y}px`;
  };
  control.onpointerup = control.onpointercancel = (e) => {
    control.onpointermove = control.onpointerup = control.onpointercancel = null;
    control.style.translate = "";
    if (!control.wasDragged || e.type === "pointercancel") return;
    setTimeout(() => control.wasDragged = false); // The click that ends a drag opens no menu.
    const side = document.elementFromPoint(e.clientX, e.clientY)?.closest(".side");
    if (!side?.contains(control)) intervene({ do: "move-node", node: node.ID, peer: +(side?.dataset.peer ?? 0) });
  };
}

// rowList returns the latest messages of a cluster, as arrows between a lane for each of the nodes.
function rowList(rows, nodes) {
  const lane = 30, width = lane * nodes.length, x = (id) => lane * (id - 0.5);
  const line = (x1, y1, x2, y2, kind) => element(":line", { x1, y1, x2, y2, class: kind });
  const lanes = (...shapes) => element(":svg", { viewBox: `0 0 ${width} 20`, style: `width:${width / 14}em`, "aria-hidden": "true" }, ...shapes);
  const head = (a) => element(":path", { d: `M${x(a.to)} 10l${a.from < a.to ? -8 : 8} -4v8z` });
  return element("ul", { class: "traffic" },
    element("li", {}, lanes(...nodes.map((node) => element(":text", { x: x(node.ID), y: 10 }, shortened(node.Name, 2.3))))),
    ...rows.map((row) => element("li", {}, lanes(
      ...nodes.map((node) => line(x(node.ID), 0, x(node.ID), 20, "lane")),
      ...row.Arrows.flatMap((a) => [line(x(a.from), 10, x(a.to), 10, "arrow"), head(a)]),
      ...row.Arrows.length ? [] : row.Nodes.map((id) => element(":text", { x: x(id), y: 10 }, row.Glyph)),
    ), element("span", { title: row.Label }, row.Label))));
}

const answerText = (answer) => element("span", { "data-outcome": answer.Outcome }, answer.Text);

// actionTable returns the requests and faults. With two clusters, each answer is on the side of its cluster.
function actionTable() {
  const { Clusters, Actions } = view.Values, canMove = !recording && !view.Narration.Count;
  const arrange = (middle, [first, second]) => second ? [first, middle, second] : [middle, first];
  const row = (action) => {
    const text = [element("span", { class: "soft" }, action.Time), " " + action.Text];
    const middle = element("th", { scope: "row" }, canMove ? element("button", { type: "button", onclick: () => send({ do: "time", time: action.End }) }, ...text) : element("span", {}, ...text));
    return element("tr", { class: classes(action.IsCurrent && "current", action.IsLater && "later") }, ...arrange(middle, action.Answers.map((answer) => element("td", {}, answerText(answer)))));
  };
  const heading = (text) => element("th", { scope: "col" }, text);
  const headings = arrange(heading(label("page.values.actions")), Clusters.map((c) => heading(Clusters.length > 1 ? c.Title : label("page.values.result"))));
  return element("div", { id: "actions", tabindex: 0, role: "group", "aria-label": label("page.values.actions") }, Actions.length > 0 &&
    element("table", { class: Clusters.length > 1 && "pair" }, element("thead", {}, element("tr", {}, ...headings)), element("tbody", {}, ...Actions.map(row))));
}
