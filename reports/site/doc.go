// Package site makes the lab's web pages, and the other portable forms of a run.
//
// There is one stepper for browsers (stepper.html, .css and .js). Its script only draws a
// View, which it gets from one of two sources:
//
//   - In the folder that `site` writes, a Session runs in the browser itself, compiled to
//     WebAssembly (reports/site/wasm). It answers each Command with a View, so the reader can
//     intervene.
//   - A page that `export` or `report` writes contains the views of a stretch of one run. It is
//     a single file, needs no Go to make, and works for traces of models and real nodes too.
//
// Every page, reports included, is written by Page.Write and shares base.css: colours for light,
// dark and paper. Pages load nothing from the network. The same run gives the same bytes.
package site
