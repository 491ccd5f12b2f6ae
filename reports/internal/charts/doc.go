// Package charts draws the plots of reports as SVG, using gonum/plot. It knows nothing of
// their meaning: panels of series of points.
//
// Points that cannot be drawn are left out: those that are not finite, and those not
// above 0 on a logarithmic scale; a panel with no points left says so. The same panels
// give the same bytes. Text is set in Liberation Sans, or in Arial or Helvetica, which have
// the same metrics. Series differ in dashes and glyph shapes, not only in colour; the colours
// are those of Okabe and Ito, which colour-blind people can distinguish.
//
// Of this module it imports nothing.
package charts
