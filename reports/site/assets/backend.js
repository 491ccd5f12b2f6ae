// This file obtains views (view.go): from a recording if there is one, and otherwise from the simulator, which runs in a
// Web Worker so that it never delays an animation.

// recording is the run in an exported page. It is undefined on the site.
const recording = pageData.Recording;

// serveRequests is the program of the Web Worker. Its first message holds the WebAssembly program,
// compressed and in base64. It answers that message, and every request after it, in order.
function serveRequests() {
  const start = async (base64) => {
    const text = atob(base64), compressed = new Uint8Array(text.length);
    for (let i = 0; i < text.length; i++) compressed[i] = text.charCodeAt(i);
    const program = new Response(new Blob([compressed]).stream().pipeThrough(new DecompressionStream("gzip")));
    const runtime = new Go();
    runtime.run((await WebAssembly.instantiate(await program.arrayBuffer(), runtime.importObject)).instance);
    return "{}";
  };
  onmessage = async (e) => {
    try {
      postMessage(self.quorumlab ? quorumlab(e.data) : await start(e.data));
    } catch (error) {
      postMessage(JSON.stringify({ error: String(error) }));
    }
  };
}

// simulatorStarted is the result of startSimulator, once that has been called.
let simulatorStarted;

// loadingProgress shows how far the simulator has started. It is on the page while a request waits for it.
const loadingProgress = element("div", { id: "loading" }, element("progress", { max: 1, "aria-labelledby": "loading-text" }), element("p", { id: "loading-text" }));

// showProgress shows what is being done to open a run, and the share of all the work that is done.
function showProgress(text, share) {
  loadingProgress.firstChild.value = share;
  loadingProgress.lastChild.textContent = text;
}

// downloadSimulator downloads the file simulator.js, shows the progress, and returns a URL of the copy.
async function downloadSimulator() {
  const response = await fetch("simulator.js").catch(() => {}), total = pageData.Home.SimulatorBytes;
  if (!response?.ok) throw new Error(label("page.no-simulator"));
  const chunks = [], reader = response.body.getReader(), megabytes = (bytes) => (bytes / 1e6).toFixed(1);
  for (let chunk, bytes = 0; !(chunk = await reader.read()).done;) {
    chunks.push(chunk.value);
    bytes += chunk.value.length;
    showProgress(`${label("page.loading.download")} (${megabytes(bytes)} / ${megabytes(total)} MB)`, 0.05 + 0.55 * bytes / total);
  }
  return URL.createObjectURL(new Blob(chunks, { type: "text/javascript" }));
}

// startSimulator loads and starts the simulator. It returns a function that sends it a request in
// JSON and returns the response. A page that is opened from disk may load nothing but scripts, so the
// program arrives as a script, which defines the constant `simulator`.
async function startSimulator() {
  showProgress(label("page.loading.download"), 0.05);
  const src = location.protocol === "file:" ? "simulator.js" : await downloadSimulator();
  await loadScript(src).catch(() => { throw new Error(label("page.no-simulator")); });
  showProgress(label("page.loading.compile"), 0.6);
  const worker = new Worker(URL.createObjectURL(new Blob([simulator.runtime, `;(${serveRequests})()`], { type: "text/javascript" })));
  const waiting = [];
  worker.onmessage = (e) => waiting.shift()(parseJSON(e.data));
  const call = async (json) => {
    const response = await new Promise((resolve) => { waiting.push(resolve); worker.postMessage(json); });
    if (response.error) throw new Error(response.error);
    return response;
  };
  await call(simulator.program);
  showProgress(label("page.loading.run"), 0.85);
  await call(JSON.stringify({ do: "language", link: { lang }, course: pageData.Home.Course }));
  document.body.dataset.simulator = "ready";
  return call;
}

// loadSimulator starts the simulator unless that has been done. After a failure, the next call tries again.
const loadSimulator = () => simulatorStarted ??= startSimulator().catch((error) => {
  simulatorStarted = undefined;
  throw error;
});

// askSimulator sends a request to the simulator. While that starts, the page shows its progress.
async function askSimulator(message) {
  if (!document.body.dataset.simulator) (view ? byId("top") : byId("notice")).append(loadingProgress);
  const call = await loadSimulator().finally(() => loadingProgress.remove());
  return call(JSON.stringify({ ...message, level: chosenLevel }));
}

// request executes a Request (session.go) and returns the response. It throws if the request fails.
async function request(message) {
  const opens = message.do === "open" || message.do === "open-file";
  if (["next", "advance"].includes(message.do) && view.NextLeavesLesson && hasUnsavedWork()) {
    confirmDiscard(() => {
      savedWork = view.Work;
      send(message);
    });
    return { ...view, IsStop: true, StopsPlayback: true };
  }
  if (playing && !opens) {
    const next = await followRecording(message);
    if (next) return next;
    await askSimulator({ do: "open", link: { ...view.Link, level: chosenLevel } });
    const choice = view.Narration.IsAtStop ? playing.choices.get(view.Narration.Text) : undefined;
    playing = undefined;
    if (choice !== undefined) await askSimulator({ do: "predict", number: choice });
  }
  const recorded = message.do === "open" && await openLesson(message.link);
  if (recorded) return recorded;
  const response = await askSimulator(message);
  playing = undefined;
  return response;
}
