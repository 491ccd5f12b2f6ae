// This file holds the menus with which the reader changes a run.

// canIntervene reports whether the run that is shown can be changed.
const canIntervene = () => !recording && document.body.dataset.page === "stage";

// intervene changes the run. At the level of messages, the playground then plays on to show the consequences.
async function intervene(command) {
  await send(command);
  if (isPlayground() && currentLevel() === "messages" && player.mode === "rest" && !view.IsIdle) play();
}

// openMenu shows entries (stepper.MenuEntry) as a menu beside the rectangle box. If the reader closes
// it without a choice, onCancel is called.
function openMenu(box, title, entries, onCancel) {
  const menu = byId("menu"), choose = (entry) => {
    menu.close("chosen");
    intervene(entry.Command);
  };
  menu.replaceChildren(element("h2", { id: "menu-title" }, title),
    ...entries.map((entry) => button(entry.Label, () => choose(entry), { "data-does": entry.Command.do })),
    button(label("page.close"), () => menu.close(), { class: "soft" }));
  menu.returnValue = "";
  menu.onclose = () => menu.returnValue || onCancel?.();
  menu.showModal();
  const fitsRight = box.right + menu.offsetWidth + 16 < innerWidth;
  menu.style.left = clamp(fitsRight ? box.right + 8 : box.left - menu.offsetWidth - 8, 8, innerWidth - menu.offsetWidth - 8) + "px";
  menu.style.top = clamp(box.top, 8, innerHeight - menu.offsetHeight - 8) + "px";
}

// openActions stops the run, and shows the menu that the simulator returns for the request "actions".
// subject holds the members of that request which say what the menu is about.
function openActions(anchor, title, subject) {
  const wasPlaying = (player.heldMode ?? player.mode) === "play", key = anchor.dataset.id, box = anchor.getBoundingClientRect();
  player.heldMode = undefined;
  perform("busy", async () => {
    const entries = await request({ do: "actions", ...subject });
    openMenu(key && byId("messages").querySelector(`[data-id="${key}"]`)?.getBoundingClientRect() || box, title, entries, wasPlaying ? play : undefined);
  });
}

// anchorOf returns the control beside which the menu for one of the toolbar's buttons opens.
const anchorOf = (id) => isPlayground() && byId(id) || byId("next");

const openPartitions = () => openActions(anchorOf("partition"), label("page.choose.partition"), {});

// chooseNode asks the reader for a node, and then sends the named command for that node.
async function chooseNode(command, titleID) {
  await pause();
  openMenu(anchorOf(command).getBoundingClientRect(), label(titleID), view.Picture.Nodes.map((n, i) => ({ Label: n.Name, Command: { do: command === "crash" && n.Status === "down" ? "restart" : command, node: i + 1 } })));
}

// moveFocusInMenu lets the arrow keys move through a menu.
function moveFocusInMenu(e) {
  const entries = [...byId("menu").querySelectorAll("button")], direction = { ArrowDown: 1, ArrowUp: -1 }[e.key];
  if (!direction) return;
  e.preventDefault();
  entries.at((entries.indexOf(document.activeElement) + direction) % entries.length).focus();
}
