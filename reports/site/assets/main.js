// This file starts the page, follows its address, and shows a View (view.go).

// view is the View that is shown. It is undefined on the home page.
let view;

// viewListeners holds the functions that draw the parts of the page around the picture. They are called
// whenever the view has changed.
const viewListeners = [drawHeader, drawProgress, drawToolbar, drawValues, drawDetails, drawChallenge];

const currentStep = () => +view.Link.step;

// The fragment of the page's address holds a Link (link.go).
const linkInAddress = () => Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
const addressOf = (link) => "#" + new URLSearchParams(Object.entries(link).filter(([name, value]) => value && (value !== "0" || name === "seed")));

// An address without a language gets the one that the reader has chosen before, or else the browser's.
// The history has a state only just after such a choice.
if (!recording && !history.state && !linkInAddress().lang && Object.hasOwn(pageData.Home.Content, "zh") && (remembered("language") || navigator.language).startsWith("zh")) {
  history.replaceState(history.state, "", "#" + new URLSearchParams({ ...linkInAddress(), lang: "zh" }));
}

// lang is the code of the reader's language, or "" for English.
const lang = !recording && Object.hasOwn(pageData.Home.Content, linkInAddress().lang ?? "") ? linkInAddress().lang : "";

let addressTimer = 0;
let lastAddress; // This is the fragment of the address that the page last opened or wrote.

// saveAddress writes the position into the address. It does nothing if the reader has just chosen
// another address: the browser reports that choice a moment later, and it would be lost.
function saveAddress() {
  if (!view || location.hash !== lastAddress) return;
  history.replaceState(null, "", recording ? "#step=" + view.Link.step : view.Challenge?.Address ?? addressOf({ ...view.Link, level: chosenLevel }));
  lastAddress = location.hash;
}

// copyLink copies the address of the current moment, or shows it if the browser forbids that.
async function copyLink() {
  saveAddress();
  if (view.Link.branch) savedWork = view.Work;
  try {
    await navigator.clipboard.writeText(location.href);
    byId("copy").lastElementChild.textContent = label("page.copied");
    byId("copy").classList.add("done");
  } catch {
    openDialog(label("page.copy-link"), element("input", { type: "text", readonly: "", value: location.href, "aria-label": label("page.copy-link") }));
    byId("dialog").querySelector("input").select();
  }
}

function switchLanguage() {
  const state = { isUnsaved: hasUnsavedWork() };
  savedWork = view?.Work; // The address keeps it.
  remembered("language", lang === "zh" ? "en" : "zh");
  history.replaceState(state, "", addressOf({ ...view?.Challenge ? Object.fromEntries(new URLSearchParams(view.Challenge.Address.slice(1))) : view?.Link ?? { ask: linkInAddress().ask, history: linkInAddress().history }, level: view && chosenLevel, lang: lang === "zh" ? "" : "zh" }));
  location.reload();
}

// showPage switches to the page "home", "stage", "blackboard" or "notice", with an empty picture.
function showPage(name) {
  document.body.dataset.page = name;
  if (name !== "stage") playing = undefined;
  byId("caption").className = byId("title").textContent = "";
  resetPicture();
  scrollTo(0, 0);
}

// showNotice replaces the page with a heading, a text and a link to the home page.
function showNotice(heading, text) {
  view = undefined;
  showPage("notice");
  byId("notice").replaceChildren(element("h2", {}, heading), paragraph("", text), element("a", { class: "button", href: addressOf({ lang }) }, label("page.home")));
}

// showError tells the reader why a command or a link has failed.
function showError(error) {
  if (view) openDialog(label("page.error.command"), paragraph("violated", error.message));
  else showNotice(label("page.error.link"), error.message);
}

// showView makes a view the current one and draws it. If duration is set, the picture takes about that
// many milliseconds to change, and the caption follows it.
async function showView(next, duration) {
  const isNewScenario = !isSameRun(next);
  if (view && view.Link.scenario !== next.Link.scenario) chosenLevel = "";
  if (view && view.Link.scenario !== next.Link.scenario) savedWork = next.Work;
  view = next;
  if (isNewScenario) showPage("stage");
  if (isNewScenario) isIntroductionRead = false;
  for (const listener of viewListeners) listener();
  if (showsClusters()) {
    resetPicture();
    drawCaption();
    if (duration) await sleep(duration / 3);
  } else if (duration && !isNewScenario) {
    byId("caption").classList.toggle("passing", isNarrated());
    await animatePicture(view.Picture, duration);
    drawCaption();
  } else {
    drawCaption();
    drawPicture(view.Picture);
  }
  if (!recording && view.IsFinished && view.Link.scenario) completedLessons(view.Link.scenario);
  if (playing && !recording && view.Narration.Number > 1) loadSimulator().catch(() => {}); // A failure is reported when a request needs it.
  clearTimeout(addressTimer); // Browsers refuse to change the address many times a second.
  addressTimer = setTimeout(saveAddress, 250);
}

// drawHeader shows the title, and the menu of runs and branches if there is more than one.
function drawHeader() {
  document.title = view.Title + " – quorumlab";
  byId("title").textContent = view.Title;
  byId("copy").lastElementChild.textContent = label("page.copy-link");
  byId("copy").classList.remove("done");
  Object.assign(byId("back"), { hidden: !view.Link.ask || Boolean(recording), href: addressOf({ ask: view.Link.ask, lang }) });
  const menu = byId("branches"), entries = runMenu();
  menu.hidden = Boolean(recording) || isPlayground() || entries.length < 2;
  if (menu.textContent !== entries.map((e) => e.Label).join("")) menu.replaceChildren(...entries.map((e) => element("option", {}, e.Label)));
  menu.selectedIndex = entries.findIndex((e) => e.IsCurrent);
}

// runMenu returns the runs and branches, and then the ways to show another run beside the current one.
const runMenu = () => [...view.Branches, ...view.Settings.find((s) => s.Name === "beside")?.Choices.filter((c) => !c.IsCurrent) ?? []];

// drawProgress shows the position on the slider, on which the stops of the run are evenly spaced.
function drawProgress() {
  const steps = sliderSteps(), now = currentStep(), after = Math.max(1, steps.findIndex((step) => step >= now));
  const position = after - 1 + (now - steps[after - 1]) / Math.max(1, steps[after] - steps[after - 1]);
  Object.assign(byId("slider"), { max: steps.length - 1, value: position, ariaValueText: `${label("page.step")} ${now}, ${view.Time}` });
  byId("scrubber").style.setProperty("--position", position / (steps.length - 1));
  byId("clock").textContent = view.Time;
  // A violation is not marked while a question is ahead, because the mark could give the answer away.
  const questions = view.Landmarks.filter((s) => s.Glyph === "?"), isQuestionAhead = questions.some((s) => s.Step >= now);
  const violations = view.Landmarks.filter((s) => s.Glyph === "✗" && (s.Step < now || !isQuestionAhead));
  const glyphs = new Map([...questions, ...violations].map((s) => [s.Step, s]));
  byId("landmarks").replaceChildren(...steps.flatMap((step, i) => steps.length > 40 && !glyphs.has(step) ? [] : [element("span", {
    style: `left:${100 * i / (steps.length - 1)}%`, class: classes(step <= now && "passed", glyphs.has(step) && "glyph", glyphs.get(step)?.Glyph === "✗" && "bad"),
  }, glyphs.get(step)?.Glyph)]));
}

// sliderSteps returns the steps that are evenly spaced on the slider: the first, the stops and the last.
const sliderSteps = () => [firstStep(), ...view.Stops.filter((step) => step > firstStep() && step < lastStep()), lastStep()];

// seek goes to the step at the slider's position. Near a stop, it goes to the stop.
function seek() {
  const steps = sliderSteps(), position = +byId("slider").value, before = Math.floor(position), nearest = Math.round(position);
  const number = Math.abs(position - nearest) < 0.15 ? steps[nearest] : Math.round(steps[before] + (position - before) * (steps[before + 1] - steps[before]));
  perform("busy", async () => isInterrupted() || showView(await request({ do: "go", number: nearestKnownStep(number) })));
}

function drawSpeed() {
  byId("speed").ariaValueText = byId("speed-value").textContent = +speed().toFixed(2) + "×";
}

// openAddress shows what the page's address refers to: a moment of a run, or else the home page.
function openAddress() {
  const link = linkInAddress(), wanted = location.hash;
  if (hasUnsavedWork()) { // A link or the browser's Back button has led here.
    history.pushState(null, "", lastAddress = addressOf({ ...view.Link, level: chosenLevel }));
    return confirmDiscard(() => {
      savedWork = view.Work;
      location.hash = wanted;
    });
  }
  lastAddress = location.hash;
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
  if (recording) return goToStep(/^\d+$/.test(link.step) ? +link.step : recording.At);
  if (Object.hasOwn(pageData.Home.Content, link.lang || "en") && (link.lang || "en") !== (lang || "en")) return location.reload();
  perform("busy", async () => {
    if (isInterrupted()) return;
    if (Object.keys(link).every((name) => name === "lang") && (link.lang ?? "") === lang) return showHome();
    if (link.ask && !link.run) return showBlackboard(link.ask);
    if (link.history) return showHistory(link.history);
    await openRun(link);
    if (isPlayground() && currentLevel() === "messages" && !link.step && !reducedMotion.matches && !isInterrupted()) play();
  });
}

// openRun shows the moment of a run that a link refers to. The first playground is shown at once, and the reader's commands
// wait until the simulator has started.
async function openRun(link) {
  showNotice(label("page.loading"), "");
  chosenLevel = link.level ?? "";
  const preview = homeContent().Playground, isUnsaved = history.state?.isUnsaved;
  if (!document.body.dataset.simulator && addressOf(link) === playgroundAddress(preview.Link)) {
    await showView(parseJSON(JSON.stringify({ ...preview, Link: { ...preview.Link, lang } })));
    await afterPaint();
  }
  const next = await request({ do: "open", link });
  savedWork = isUnsaved ? "" : next.Work;
  await showView(next);
}

// afterPaint resolves once the browser has drawn the page.
const afterPaint = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));

// connectControls gives the fixed controls of the page their labels and their handlers.
function connectControls() {
  for (const e of document.querySelectorAll("[data-label]")) e.textContent = label(e.dataset.label);
  for (const e of document.querySelectorAll("[data-aria]")) e.ariaLabel = e.title = label(e.dataset.aria);
  const clicks = {
    previous: goToPreviousStop, next: goToNextStop, copy: copyLink, language: () => view?.Link.branch ? switchLanguage() : confirmDiscard(switchLanguage), help: openHelp, level: switchLevel,
    play: () => view ? togglePlayback() : player.mode === "play" ? pause() : playDemo(),
    "show-details": () => showDetails(byId("details").hidden), "hide-details": () => showDetails(false),
  };
  for (const [id, onclick] of Object.entries(clicks)) byId(id).onclick = onclick;
  byId("branches").onchange = (e) => send(runMenu()[e.target.selectedIndex].Command);
  addEventListener("beforeunload", (e) => hasUnsavedWork() && e.preventDefault());
  byId("file").onchange = openFile;
  byId("slider").oninput = seek;
  byId("slider").onkeydown = (e) => { // The slider's own steps are too small to lead anywhere.
    const steps = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1 }[e.key];
    if (steps) { e.preventDefault(); stepBy(steps); }
  };
  byId("speed").oninput = drawSpeed;
  byId("full-state").ontoggle = requestDetails;
  byId("menu").onkeydown = moveFocusInMenu;
  for (const dialog of document.querySelectorAll("dialog")) dialog.onclick = (e) => {
    const box = dialog.getBoundingClientRect(), isOutside = e.clientX < box.left || e.clientX > box.right || e.clientY < box.top || e.clientY > box.bottom;
    if (e.target === dialog && isOutside) dialog.close();
  };
  document.addEventListener("keydown", handleKey);
  addEventListener("hashchange", openAddress);
  addEventListener("resize", fitCaption);
  new ResizeObserver(scrollToCurrentAction).observe(byId("values"));
  new ResizeObserver(() => picture && drawPicture(picture)).observe(byId("picture"));
}

function start() {
  labels = recording?.Labels ?? homeContent().Labels;
  byId("language").textContent = lang === "zh" ? "English" : "中文";
  byId("language").hidden = Boolean(recording);
  connectControls();
  drawSpeed();
  openAddress();
  if (recording) return;
  document.documentElement.lang = lang || "en";
  byId("home").href = addressOf({ lang });
}
