// Package site produces the lab's web pages and the other portable formats of a run.
//
// One page shows runs in a browser; its HTML, styles and scripts are in the folder assets. The
// scripts only draw and animate a [View], which comes from one of three places:
//
//   - In the site that [Files] returns, a [Session] runs in a Web Worker of the browser, compiled to
//     WebAssembly (reports/site/wasm). It passes each command to a stepper.Controller, as the
//     terminal does, and answers with a View.
//   - A lesson of that site plays from views that were computed when the site was built. The simulator takes over
//     when the reader intervenes, or asks for a step that they lack.
//   - A page that the export or report command writes contains the precomputed views of part of
//     one run. It is a single file, and also works for traces of models and of real nodes, but the
//     reader cannot intervene.
//
// Every page, including reports, is written by [Page.Write] and shares the colours in base.css.
// Pages load nothing from the network, and the same run always gives the same bytes.
package site
