package spec

import (
	"time"

	"quorumlab/network"
)

// distributionForm is the long form of a network.Distribution; exactly one of the first
// three is given. The short one is a duration.
type distributionForm struct {
	// Always this.
	Constant *time.Duration `yaml:"constant,omitempty"`
	// [shortest, longest], all equally likely.
	Uniform *Span `yaml:"uniform,omitempty"`
	// Most near the median, a few much longer.
	LogNormal *logNormalForm `yaml:"lognormal,omitempty"`
	// A rare extra delay.
	Spikes *spikesForm `yaml:"spikes,omitempty"`
}

type logNormalForm struct {
	// Half are below it.
	Median time.Duration `yaml:"median" jsonschema:"required"`
	// Standard deviation of the logarithm; 0.5 puts one in six above 1.65 medians.
	Sigma uint32 `yaml:"sigma" jsonschema:"required" as:"decimal"`
}

type spikesForm struct {
	// How often.
	Chance network.Probability `yaml:"chance" jsonschema:"required"`
	// What is added: a duration or [shortest, longest].
	Delay Span `yaml:"delay" jsonschema:"required"`
}

func (d *decoder) distribution(t *tree) network.Distribution {
	if t.kind != kindMapping {
		return network.ConstantDelay(time.Duration(d.number(t, "duration")))
	}
	var form distributionForm
	d.structure(t, &form)
	var all []network.Distribution
	if form.Constant != nil {
		all = append(all, network.ConstantDelay(*form.Constant))
	}
	if form.Uniform != nil {
		all = append(all, network.UniformDelay(form.Uniform.Min, form.Uniform.Max))
	}
	if form.LogNormal != nil {
		all = append(all, network.LogNormalDelay(form.LogNormal.Median, form.LogNormal.Sigma))
	}
	if len(all) != 1 {
		d.fail(t.place, t.describe(), "a duration, or exactly one of the keys constant, uniform, lognormal", "")
		return network.Distribution{}
	}
	if s := form.Spikes; s != nil {
		all[0].Spike = network.Spike{Chance: s.Chance, Min: s.Delay.Min, Max: s.Delay.Max}
	}
	return all[0]
}

func (e encoder) distribution(d network.Distribution) *tree {
	var form distributionForm
	switch d.Kind {
	case network.Uniform:
		form.Uniform = &Span{d.Min, d.Max}
	case network.LogNormal:
		form.LogNormal = &logNormalForm{d.Median, d.Sigma}
	default:
		form.Constant = &d.Min
	}
	if s := d.Spike; s != (network.Spike{}) {
		form.Spikes = &spikesForm{s.Chance, Span{s.Min, s.Max}}
	}
	return e.structure(&form)
}

// Span is a range of durations, both ends included. It is written as a duration or as
// [shortest, longest].
type Span struct{ Min, Max time.Duration }

func (s *Span) decode(d *decoder, t *tree) {
	ends := d.items(t, true)
	if len(ends) < 1 || len(ends) > 2 {
		d.fail(t.place, t.describe(), "a duration or [shortest, longest]", "")
		return
	}
	d.into(ends[0], &s.Min)
	d.into(ends[len(ends)-1], &s.Max)
	if s.Min > s.Max {
		d.fail(t.place, "a range that ends before it begins", "[shortest, longest]", "swap the two")
	}
}

func (s *Span) encode(encoder) *tree {
	return sequenceOf([]int64{int64(s.Min), int64(s.Max)}, timed)
}
