// This file moves through a run: by single commands, by Next, and by playing. The simulator decides
// which step comes next (playback.go); this file only decides how long each is shown.

const roundDuration = 1300; // A message takes this many milliseconds along its link at normal speed.
const wordsPerMinute = 170; // Playback waits at a caption for as long as it takes to read it at this rate.

const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

// player holds the state of the task that is moving through the run. Tasks run one after the other.
const player = {
  mode: "rest", // This is "play" or "next" while such a task runs, and "busy" during any other.
  queue: Promise.resolve(),
  current: 0, // This is the number of the task that runs.
  latest: 0, // This is the number of the task that was requested last. It interrupts all earlier ones.
  isSkipping: false, // This is true once the reader has asked to skip the rest of the way to a stop.
  heldMode: undefined, // This is the mode that holdPicture has interrupted.
  wake: () => {}, // This function ends the current sleep.
};

const isInterrupted = () => player.current !== player.latest;
const isHurried = () => isInterrupted() || player.isSkipping;

// speed returns the factor by which the reader has sped up the animation.
const speed = () => 2 ** +byId("speed").value;

// sleep waits for some milliseconds, or until the task is interrupted.
function sleep(duration) {
  return new Promise((resolve) => {
    player.wake = resolve;
    if (isHurried()) resolve();
    else setTimeout(resolve, duration);
  });
}

// animate plays keyframes on an element, unless the reader wants no motion. The result resolves when
// the animation is over.
async function animate(target, keyframes, duration) {
  if (!reducedMotion.matches && !isHurried()) await target.animate(keyframes, duration).finished.catch(() => {});
}

// skipAnimations ends the current sleep and all animations.
function skipAnimations() {
  player.wake();
  for (const animation of byId("picture").getAnimations({ subtree: true })) animation.finish();
}

function setMode(mode) {
  player.mode = document.body.dataset.mode = mode;
  byId("play").ariaLabel = byId("play").lastElementChild.textContent = label(mode === "play" ? "page.pause" : "page.play");
  // A screen reader is told the caption at which the run comes to rest, and not every one on the way.
  byId("caption").ariaBusy = mode === "next";
}

// perform interrupts the task that runs, and then runs work in the given mode. It shows any error.
function perform(mode, work) {
  const number = ++player.latest;
  skipAnimations();
  setMode(mode);
  player.queue = player.queue.then(async () => {
    Object.assign(player, { current: number, isSkipping: false });
    try {
      await work();
    } catch (error) {
      showError(error);
    }
    if (isInterrupted()) return;
    setMode("rest");
    if (view) drawCaption();
  });
  return player.queue;
}

const pause = () => perform("busy", () => {});

// holdPicture stops the run at the picture that is shown, even if the next one is already on its way.
function holdPicture() {
  if (player.mode === "rest") return;
  const number = picture.Step;
  player.heldMode = player.mode;
  perform("busy", async () => currentStep() === number || showView(await request({ do: "go", number })));
}

// send executes a command and shows the result, with an animation if it lies just ahead.
function send(command) {
  return perform("busy", async () => {
    const next = await request(command), steps = next.Picture.Step - (view?.Picture.Step ?? -Infinity);
    await showView(next, (steps === 1 || steps > 0 && next.Challenge) && isSameRun(next) && !showsClusters() ? roundDuration / 2 / speed() : 0);
  });
}

const goToStep = (number) => send({ do: "go", number });

const isSameRun = (next) => ["scenario", "run", "challenge", "ask", "protocol", "nodes"].every((part) => view?.Link[part] === next.Link[part]);

// advance animates the next round of messages.
async function advance(duration) {
  const next = await request({ do: "advance" });
  await showView(next, isSameRun(next) ? duration / speed() : 0);
}

// goToNextStop animates the way to the next stop, or answers an open question. If it is on its way
// already, it skips the rest.
function goToNextStop() {
  if (player.mode === "next" && !player.isSkipping) {
    player.isSkipping = true;
    return skipAnimations();
  }
  perform("next", async () => {
    if (leaveIntroduction()) return;
    if (view.Narration.AwaitsPrediction || reducedMotion.matches || currentLevel() === "values") return showView(await request({ do: "next" }));
    // A long way is travelled faster and faster.
    let duration = 0.85 * roundDuration;
    do {
      if (player.isSkipping) return showView(await request({ do: "next" }));
      await advance(duration);
      duration = Math.max(0.85 * duration, 0.3 * roundDuration);
    } while (!view.IsStop && (player.isSkipping || !isInterrupted()));
  });
}

// goToPreviousStop goes back to the previous stop, or from the first one to the introduction.
function goToPreviousStop() {
  isIntroductionRead = currentStep() > 0 || view.Narration.Number > 1;
  send({ do: "previous" });
}

// readingTime returns how many milliseconds it takes to read a text. Two Chinese characters count as a word.
function readingTime(text) {
  const words = text.split(" ").length + (text.match(/\p{Script=Han}/gu)?.length ?? 0) / 2;
  return words * 60000 / wordsPerMinute;
}

// play plays the run until a question, a violation or its end. It waits at each caption.
function play() {
  perform("play", async () => {
    if (leaveIntroduction() && !view.Narration.AwaitsPrediction) await sleep(readingTime(view.Narration.Text) / speed());
    if (view.Narration.AwaitsPrediction) return byId("caption").querySelector("button").focus();
    while (!isInterrupted()) {
      await advance(roundDuration);
      if (view.StopsPlayback) return;
      if (view.Narration.IsAtStop) await sleep(readingTime(view.Narration.Text) / speed());
    }
  });
}

const togglePlayback = () => player.mode === "play" ? pause() : play();
