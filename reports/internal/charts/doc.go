// Package charts draws lines, points and bars as SVG, using gonum/plot. Equal charts give equal
// bytes.
//
// Every chart has the same width, at which its text is still legible on a phone, and a legend that
// is made from its data. Lines differ in dashes and markers, and bars in their hatching, as well as
// in color. The palette extends that of Okabe and Ito for color-blind readers. Text is set in
// Liberation Sans, or in Arial or Helvetica, and has room for a wider font.
package charts
