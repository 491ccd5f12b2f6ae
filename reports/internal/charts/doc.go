// Package charts draws panels of lines and points as SVG, using gonum/plot. Equal panels give equal
// bytes.
//
// Points that are not finite, or not positive on a logarithmic axis, are omitted. Text is set in
// Liberation Sans, or in Arial or Helvetica, which have the same metrics. Series differ in dashes
// and marker shapes as well as in color, and the palette extends that of Okabe and Ito for
// color-blind readers.
package charts
