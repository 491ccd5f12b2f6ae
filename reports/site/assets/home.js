// This file draws the home page (home.go). It needs no simulator, so it appears at once.

// homeSections holds functions that each return a section of the home page, in the order of the page.
const homeSections = [playgroundSection, courseSection, questionsSection, historiesSection, challengesSection, guidesSection, librarySection];

// homeContent returns the part of the home page's data that is in the reader's language.
const homeContent = () => pageData.Home.Content[lang || "en"];

// completedLessons adds the given lessons to those in the browser's storage, and returns all of
// them. It returns none if the browser forbids storage.
function completedLessons(...added) {
  try {
    localStorage.quorumlab = [...new Set([...(localStorage.quorumlab ?? "").split(" "), ...added])].join(" ").trim();
    return localStorage.quorumlab.split(" ").filter(Boolean);
  } catch { return []; }
}

// nextLesson returns the first lesson that the reader has not completed, or else the first of all.
function nextLesson() {
  const lessons = allLessons(), completed = completedLessons();
  return lessons.find((l) => !completed.includes(l.name)) ?? lessons[0];
}

const scenarioAddress = (name) => addressOf({ scenario: name, seed: "1", lang });

// listLink returns an entry of a list on the home page: a link with a short note at its end.
const listLink = (href, text, note, kind) => element("li", {}, element("a", { href, class: kind }, element("span", {}, text), element("span", { class: "soft" }, note)));

// homeSection returns a section of the home page with a heading and an introduction.
const homeSection = (id, heading, introduction, ...children) => element("section", { id }, element("h2", {}, heading), paragraph("soft", introduction), ...children);

function courseSection() {
  const completed = completedLessons(), next = nextLesson();
  const lessonLink = (l) => listLink(scenarioAddress(l.name), (completed.includes(l.name) ? "✓ " : "") + l.title, `${l.minutes} ${label("page.minutes")}`, l === next && "here");
  const parts = [];
  homeContent().Chapters.forEach((c, i) => {
    if (c.track || i === 0) parts.push(c.track && element("h3", { class: "track" }, c.track), element("div", { class: "columns" }));
    parts.at(-1).append(element("div", { class: "chapter" }, element("h3", {}, `${i + 1}. ${c.title}`), element("ul", {}, ...c.lessons.map(lessonLink))));
  });
  return next && homeSection("course", label("page.heading.course"), label("page.about.course"), ...parts);
}

function playgroundSection() {
  const links = homeContent().Playgrounds.map((p) => element("a", { class: "button", href: playgroundAddress(p.Command.playground) }, p.Label));
  links.push(element("a", { class: "button", href: `report/${lang || "en"}/report.html` }, label("page.open-report")));
  return homeSection("playgrounds", label("page.playground.title"), label("page.about.playground"), element("div", { class: "offers" }, ...links));
}

function guidesSection() {
  return homeSection("guides", label("page.heading.guides"), label("page.about.guides"), element("ul", { class: "columns" },
    listLink("docs/protocols/tutorial/index.html", label("page.guide.tutorial"), "→"), listLink("docs/scenarios/courses.html", label("page.guide.course"), "→"),
    listLink("docs/contents.html", label("page.guide.all"), "→"), listLink("docs/github/CONTRIBUTING.html", label("page.guide.folders"), "→")));
}

// librarySection returns a field in which the reader can search all built-in scenarios.
function librarySection() {
  const search = (e) => {
    const words = e.target.value.toLowerCase().split(" ");
    const found = homeContent().Library.filter((l) => words.every((word) => `${l.name} ${l.title}`.toLowerCase().includes(word)));
    byId("library").replaceChildren(...found.map((l) => listLink(scenarioAddress(l.name), l.title, l.name)));
  };
  return homeSection("scenarios", label("page.heading.library"), label("page.about.library"),
    element("input", { type: "text", placeholder: label("page.find-scenario"), "aria-label": label("page.find-scenario"), onfocus: search, oninput: search }),
    element("ul", { id: "library" }));
}

// showHome shows the home page, and plays its run unless the reader wants no motion.
async function showHome() {
  view = undefined;
  showPage("home");
  const { Title, About } = homeContent();
  document.title = "quorumlab: " + (Title || label("page.title"));
  byId("hero").querySelector("h1").textContent = Title || label("page.title");
  byId("hero").querySelector("p").textContent = About || label("page.introduction");
  byId("start").hidden = !nextLesson();
  byId("start").href = scenarioAddress(nextLesson()?.name);
  byId("start").textContent = label(completedLessons().length ? "page.continue" : "page.start");
  byId("try").href = playgroundAddress(homeContent().Playground.Link);
  byId("contents").replaceChildren(...homeSections.map((section) => section()).filter(Boolean));
  if (!demo.frames) await loadScript(`demo/${lang || "en"}.js`).catch(() => {});
  if (!demo.frames || isInterrupted()) return;
  demo.position = reducedMotion.matches ? demo.frames.length - 1 : 0;
  setCaption(paragraph("say", demo.frames[demo.position].Caption));
  drawPicture(demo.frames[demo.position].Picture);
  if (!reducedMotion.matches) playDemo();
}

// demo holds the frames of the home page's run, and the index of the one that is shown.
const demo = { frames: undefined, position: 0 };

// playDemo plays the home page's run in a loop, until it is interrupted.
function playDemo() {
  perform("play", async () => {
    while (!isInterrupted()) {
      const previous = demo.frames[demo.position];
      demo.position = (demo.position + 1) % demo.frames.length;
      const frame = demo.frames[demo.position];
      if (frame.Caption !== previous.Caption) await sleep(demo.position ? 1400 : 4000);
      setCaption(paragraph("say", frame.Caption));
      if (demo.position) await animatePicture(frame.Picture, roundDuration);
      else drawPicture(frame.Picture);
    }
  });
}
