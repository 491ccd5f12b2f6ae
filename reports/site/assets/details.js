// This file draws the details beside the picture (Details in view.go): tables, the space-time diagram
// and the pending events. They are computed and drawn only while the reader has them open.

// showDetails opens or closes the details.
function showDetails(isOpen) {
  if (byId("details").hidden !== isOpen) return;
  const hadFocus = byId("details").contains(document.activeElement);
  byId("details").hidden = !isOpen;
  byId("show-details").ariaExpanded = isOpen;
  if (hadFocus) byId("show-details").focus();
  fitCaption();
  requestDetails();
}

// requestDetails tells the simulator how much detail the views need, and draws what it returns.
function requestDetails() {
  const wasPlaying = player.mode === "play";
  send({ do: "details", number: byId("details").hidden ? 0 : byId("full-state").open ? 2 : 1 });
  if (wasPlaying) play();
}

function drawDetails() {
  if (byId("details").hidden || !view.Details) return;
  const hadFocus = byId("details").contains(document.activeElement);
  byId("position").textContent = `${label("page.step")} ${currentStep()}/${view.StepCount} · ${view.Time} · ${view.Source} ${view.Details.Hash}`;
  byId("last-step").textContent = view.LastStep;
  for (const draw of [drawSummary, drawDiagram, drawOperations, drawVerdicts, drawInbox]) draw(currentStep());
  fillList("changes", view.Details.Changes);
  fillList("state", view.Details.Fields.flatMap((fields, i) => fields.map((field) => [element("b", {}, view.Picture.Nodes[i].Name), " " + field])));
  fillList("legend", labels.Legend.map((s) => [element("span", { class: "glyph" }, s.Glyph), s.Text]));
  if (hadFocus && !byId("details").contains(document.activeElement)) byId("inbox-heading").focus();
}

// drawSummary draws the table of nodes. An abstract model has a single column without a heading.
function drawSummary() {
  const nodes = view.Details.Summary[0]?.Values.length === view.Picture.Nodes.length ? view.Picture.Nodes : [];
  byId("summary").replaceChildren(
    element("tr", {}, element("td"), ...nodes.map((n) => element("th", { scope: "col" }, n.Name + ({ down: " ✖", paused: " ‖" }[n.Status] ?? "")))),
    ...view.Details.Summary.map((row) => element("tr", {}, element("th", { scope: "row" }, row.Name),
      ...row.Values.map((value, i) => element("td", { class: row.Changed[i] && "changed" }, value)))));
}

// drawDiagram draws the space-time diagram: a lane for each node and one for the clients, and a
// row for each step, with time running downward.
function drawDiagram(now) {
  const rows = recording ? recording.Rows.filter((r) => r.Step >= now - 40 && r.Step <= now + 30) : view.Details.Rows;
  const rowHeight = 24, lanes = view.Picture.Nodes.length + 1, box = byId("diagram");
  const laneWidth = Math.max(16, Math.min(72, (box.clientWidth - 60) * 0.45 / lanes)), width = laneWidth * lanes;
  const x = (node) => laneWidth * ((node || lanes) - 0.5), y = (step) => (step - rows[0].Step + 0.5) * rowHeight;
  const shade = (r) => (view.Details.CausalPast.includes(r.Step) ? " past" : "") + (r.Step > now ? " later" : "");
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
      line(x(r.From), r.Cause ? Math.max(y(r.Cause), -rowHeight) : y(r.Step), x(to) - Math.sign(x(to) - x(r.From)) * 8, y(r.Step), "flight" + shade(r));
    }
    if (!isNetworkFault(r)) shapes.push(element(":text", { x: x(to), y: y(r.Step), class: r.Kind + (r.Step > now ? " later" : "") }, r.Glyph));
  }
  const rowButtons = rows.map((r) => element("button", {
    onclick: () => goToStep(r.Step), tabindex: -1, "aria-current": r.Step === now && "step",
    class: "row" + (r.Step === now ? " now" : "") + shade(r) + (r.IsPartitioned || r.Down?.length ? " broken" : ""),
  }, element("span", { class: "time" }, r.Time.replace("s", "")),
  element("span", { class: "name", style: `margin-left:${width}px` }, (isNetworkFault(r) ? "! " : "") + r.Label)));
  const headings = [...view.Picture.Nodes.map((n) => n.Name), label("page.client")].map((name) => element("span", { style: `width:${laneWidth}px` }, name));
  box.replaceChildren(element("div", { class: "lanes" }, ...headings), element("div", { class: "rows" }, ...rowButtons,
    element(":svg", { width, height: rows.length * rowHeight, "aria-hidden": "true" }, ...shapes)));
  const current = box.querySelector(".now");
  box.scrollTop = current ? current.offsetTop - box.clientHeight * 0.6 : 0;
}

// drawOperations draws the clients' latest operations as bars from invocation to return.
function drawOperations(now) {
  const from = Math.min(...view.Details.Operations.map((o) => o.Invoke)), percent = (steps) => 98 * steps / Math.max(1, now - from) + "%";
  byId("operations").replaceChildren(...view.Details.Operations.map((o) => element("li", { class: o.IsViolation ? "violated" : !o.Return && "open" },
    (o.IsViolation ? "✗ " : "") + o.Text,
    element("i", { style: `margin-left:${percent(o.Invoke - from)};width:${percent((o.Return || now) - o.Invoke)}` }))));
}

// drawVerdicts lists each property that the run violates, with a button that goes to the
// violation. The other properties are collapsed into one line for each state.
function drawVerdicts(now) {
  const item = (p) => element("li", { class: p.State }, p.Text,
    p.ViolatedAt > 0 && p.ViolatedAt !== now && p.ViolatedAt >= firstStep() && p.ViolatedAt <= lastStep() && button(label("page.go-there"), () => goToStep(p.ViolatedAt)));
  const group = (state, heading) => {
    const members = view.Details.Properties.filter((p) => p.State === state && !p.ViolatedAt);
    return members.length ? [element("li", {}, element("details", {}, element("summary", {}, heading + members.length), element("ul", {}, ...members.map(item))))] : [];
  };
  byId("verdicts").replaceChildren(...view.Details.Properties.filter((p) => p.ViolatedAt).map(item), ...group("open", label("page.open-count")), ...group("holds", label("page.holds-count")));
}

// drawInbox lists the pending events, each with a button for every command that applies to it.
function drawInbox() {
  const buttonIDs = { deliver: "page.action.deliver", drop: "page.action.drop", duplicate: "page.action.duplicate", delay: "page.action.delay" };
  const name = (id) => view.Picture.Nodes[id - 1]?.Name;
  fillList("inbox", view.Details.Inbox.length ? view.Details.Inbox.map((item, number) => [
    element("details", {},
      element("summary", {}, element("span", { class: "glyph" }, item.Glyph),
        (item.From ? name(item.From) + "→" : "") + (item.Node ? name(item.Node) + " " : "") + item.Label, element("span", { class: "soft" }, " " + item.Wait)),
      element("p", {}, item.Detail || item.Label)),
    element("span", { class: "commands" }, ...recording ? [] : item.Commands.map((command) => button(label(buttonIDs[command]), () => intervene({ do: command, number })))),
  ]) : [label("page.inbox-empty")]);
}
