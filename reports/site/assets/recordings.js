// This file plays recordings (recording.go): the run in an exported page, and the lessons of the site.

// lessonRecordings maps the name of each lesson whose script has been loaded to the recordings of its runs.
const lessonRecordings = new Map();

// playing holds the recording that is shown, the index of its view that is shown, and the reader's choice for the text
// of each question. It is undefined while the views come from the simulator.
let playing = recording && { recording, position: 0, choices: new Map() };

// applyPatch returns a copy of a value with a patch from makePatch (recording.go) applied.
function applyPatch(value, patch) {
  if (Array.isArray(patch)) return patch[0];
  const copy = Array.isArray(value) ? [...value] : { ...value };
  for (const name in patch) copy[name] = applyPatch(copy[name], patch[name]);
  return copy;
}

// applyPatches returns the values that a list of patches describes, each by its difference from the
// one before.
function applyPatches(patches) {
  const values = [];
  for (const patch of patches) values.push(applyPatch(values.at(-1), patch));
  return values;
}

// viewsOf returns the views of a recording in order. Several may show the same step.
const viewsOf = (r) => r.views ??= applyPatches(r.Patches);

const firstStep = () => recording ? +viewsOf(recording)[0].Link.step : 0;
const lastStep = () => recording ? +viewsOf(recording).at(-1).Link.step : view.StepCount;

// nearestKnownStep returns step, or the next one that can be shown without the simulator.
const nearestKnownStep = (step) => playing ? +(viewsOf(playing.recording).find((v) => +v.Link.step >= step)?.Link.step ?? step) : step;

const allLessons = () => homeContent().Chapters.flatMap((c) => c.lessons);

// isLinkTo reports whether a view is the one that a link asks for.
const isLinkTo = (link, v) => Object.entries({ step: "0", seed: "", ...link }).every(([name, value]) =>
  name === "lang" || name === "level" && ["values", "messages"].includes(value) || v.Link[name] === value);

// openLesson returns the view for a link to a lesson, or undefined if that is not recorded.
async function openLesson(link) {
  const name = link.scenario;
  if (!allLessons().some((l) => l.name === name) || (link.lang || "en") !== (lang || "en") || !byId("details").hidden) return;
  if (!lessonRecordings.has(name)) await loadScript(`lessons/${lang || "en"}/${name}.js`).catch(() => {});
  for (const run of (lessonRecordings.get(name) ?? []).slice(0, link.run ? Infinity : 1)) {
    const position = viewsOf(run).findIndex((v) => isLinkTo(link, v));
    if (position >= 0) return showRecording(run, position);
  }
}

function showRecording(run, position) {
  playing = { recording: run, position, choices: new Map() };
  return playingView();
}

// playingView returns the view of the recording that is shown.
function playingView() {
  const { recording: r, position, choices } = playing, next = { ...viewsOf(r)[position] }, { Text, IsAtStop } = next.Narration;
  if (IsAtStop && choices.has(Text)) next.Narration = r.Answers[Text][choices.get(Text)];
  if (position === viewsOf(r).length - 1) next.IsStop = next.StopsPlayback = true;
  return parseJSON(JSON.stringify({ ...next, Link: { ...next.Link, lang } }));
}

// followRecording returns the view to which a command leads, or undefined if only the simulator knows. It looks up where
// the controller went for that command (recording.Targets).
async function followRecording(command) {
  const views = viewsOf(playing.recording), goesOn = command.do === "next" || command.do === "advance";
  if (command.do === "predict" || goesOn && view.Narration.AwaitsPrediction) {
    playing.choices.set(view.Narration.Text, command.number ?? 0);
    return playingView();
  }
  if (!recording && (command.do === "run" || goesOn && playing.position === views.length - 1)) {
    const runs = lessonRecordings.get(view.Link.scenario), next = command.do === "run" ? command.number ?? 0 : runs.indexOf(playing.recording) + 1;
    if (next < runs.length) return showRecording(runs[next], 0);
    const lessons = allLessons(), lesson = lessons[lessons.findIndex((l) => l.name === view.Link.scenario) + 1];
    return lesson ? openLesson({ scenario: lesson.name, seed: view.Link.seed, lang }) : playingView();
  }
  let position = playing.recording.Targets[command.do]?.[playing.position] ?? -1;
  if (command.do === "go") position = views.findIndex((v) => +v.Link.step === clamp(command.number, firstStep(), lastStep()));
  if (position >= 0) playing.position = position;
  return position >= 0 || recording ? playingView() : undefined;
}
