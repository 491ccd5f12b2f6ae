// This file draws the playground's toolbar and the choice of its designs (playground.go), and keeps the reader's work.

const isPlayground = () => Boolean(view?.Link.protocol);

// playgroundAddress returns the address of a new playground with the given designs.
const playgroundAddress = ({ question, nodes, protocol, versus }) => addressOf({ question, nodes, protocol, versus, seed: "1", lang });

// drawToolbar shows the playground's controls, or hides them if a scenario is open.
function drawToolbar() {
  const toolbar = byId("toolbar");
  toolbar.hidden = !document.body.classList.toggle("playground", isPlayground());
  byId("next").classList.toggle("main", !view.IsIdle);
  if (toolbar.hidden) return;
  const heartbeats = element("label", {}, element("input", {
    type: "checkbox", id: "routine", checked: view.ShowsRoutine && "", onchange: (e) => intervene({ do: "routine", number: +e.target.checked }),
  }), label("page.playground.heartbeats"));
  const tool = (id, text, onclick) => button(text, onclick, { id, class: id === "partition" && !view.Link.branch && "main" });
  const read = tool("read", label("page.playground.read"), () => chooseNode("read", "page.choose.read"));
  const otherQuestion = view.Settings.find((s) => s.Name === "question").Choices.find((choice) => !choice.IsCurrent);
  replaceKeepingFocus(toolbar,
    view.Link.question ? element("div", {},
      tool("transfer", label("page.playground.transfer"), () => intervene({ do: "transfer", node: 1 })), read,
      tool("heal", label("page.playground.repair"), () => intervene({ do: "repair" }))) : element("div", {},
      tool("partition", label("page.playground.network"), openPartitions),
      tool("write", label("page.playground.write"), () => chooseNode("write", "page.choose.write")), read,
      tool("heal", label("page.playground.heal"), () => intervene({ do: "heal" }))),
    !showsClusters() && element("div", {}, designHeading(0), heartbeats),
    element("div", {},
      otherQuestion && tool("other-question", label(view.Link.question ? "page.playground.replicas" : "page.playground.transfers"), () => confirmDiscard(() => send(otherQuestion.Command))),
      tool("settings", label("page.playground.settings"), openSettings),
      tool("open", label("page.playground.open"), () => confirmDiscard(chooseFile)),
      tool("save", label("page.playground.save"), saveExperiment)),
    view.Link.question && element("section", { id: "aims" }, ...view.AimedFailures.map((failures) => element("div", { role: "group", "aria-label": failures.Title },
      element("b", {}, failures.Title), ...failures.Steps.map((step) => tool("aim" + step.Command.number, step.Label, () => intervene(step.Command)))))));
}

// settingMenu returns the control for a setting. then is called once a choice has taken effect.
function settingMenu(setting, then) {
  const onchange = (e) => {
    const { Command } = setting.Choices[e.target.selectedIndex], change = () => send(Command).then(then);
    e.target.selectedIndex = setting.Choices.findIndex((choice) => choice.IsCurrent);
    if (setting.Name === "size" || setting.Name === "question") confirmDiscard(change);
    else change();
  };
  return element("select", { "data-setting": setting.Name, "data-cluster": setting.Cluster, "aria-label": setting.Label, onchange },
    ...setting.Choices.map((choice) => element("option", { selected: choice.IsCurrent && "" }, choice.Label)));
}

const designHeading = (index) => element("div", { class: "design" },
  settingMenu(view.Settings.find((s) => s.Name === "protocol" && s.Cluster === index + 1)),
  !view.Values.Clusters[index].Title.includes(view.Values.Clusters[index].Settings) && element("span", { class: "soft" }, view.Values.Clusters[index].Settings));

function openSettings() {
  const form = element("div", { id: "all-settings" }), draw = () => replaceKeepingFocus(form, ...[1, 2, 0].map((cluster) => element("div", {},
    ...view.Settings.filter((s) => s.Cluster === cluster).map((s) => element("label", {}, s.Label, settingMenu(s, draw))))));
  draw();
  openDialog(label("page.playground.settings"), form);
}

// savedWork is the View.Work that the reader has last saved, copied, opened or given up.
let savedWork = "";

const hasUnsavedWork = () => !recording && Boolean(view?.Work) && view.Work !== savedWork;

function saveExperiment() {
  return perform("busy", async () => {
    saveFile("experiment.yaml", await request({ do: "experiment" }));
    if (view.Link.branch) savedWork = view.Work;
    Object.assign(view, { Notice: label("page.playground.saved"), OffersUndo: false });
  });
}

// saveWork shows the run that the reader has changed. It saves a playground as a file, and any other run as a link.
async function saveWork() {
  await send({ do: "work" });
  await (isPlayground() ? saveExperiment() : copyLink());
}

// confirmDiscard calls leave, but asks first if that would discard the reader's requests and faults.
function confirmDiscard(leave) {
  if (!hasUnsavedWork()) return leave();
  const choice = (id, text, action) => button(text, () => { byId("dialog").close(); action(); }, { id });
  openDialog(label("page.unsaved"), element("div", { class: "offers" },
    choice("save-first", label(isPlayground() ? "page.unsaved.save" : "page.copy-link"), () => saveWork().then(() => isPlayground() && !hasUnsavedWork() && leave())),
    choice("discard", label("page.unsaved.discard"), leave)));
}

const chooseFile = () => Object.assign(byId("file"), { value: "" }).click();

// openFile opens the saved experiment, or any other scenario, that the reader has chosen.
function openFile() {
  perform("busy", async () => {
    const next = await request({ do: "open-file", text: await byId("file").files[0].text(), link: { lang } });
    savedWork = next.Work;
    await showView(next);
  });
}

// recentActions returns the reader's last actions with their answers, for a caption below the picture. An earlier write
// that is lost stays in the list.
function recentActions() {
  const own = view.Values?.Actions.filter((action) => !action.IsLater && (action.IsOwn || isPlayground())) ?? [];
  const shown = own.filter((action, i) => i >= own.length - 4 || action.Answers[0].Outcome === "lost");
  return shown.length > 0 && element("ul", { id: "recent", "aria-label": label("page.values.actions") },
    ...shown.map((action) => element("li", {}, action.Text + " ", answerText(action.Answers[0]))));
}
