package spec

import "slices"

// validateServiceWorkload reports the requests that the protocol's own service does not have, and the settings
// that only a key-value store could obey.
func (d *decoder) validateServiceWorkload() {
	notKV := d.protocol.Name + " has requests of its own, and is no key-value store"
	example, _ := d.run.Service.FormatRequest(d.run.Service.Requests[0]) // The catalog has validated it.
	for i, o := range d.run.Script {
		where := d.workloadSection("script").items[i]
		if o.Kind != Request {
			d.report(where.position, notKV, "write a request such as `request: "+example+"`")
		} else if _, err := d.run.Service.ParseRequest(string(o.Body)); err != nil {
			d.report(where.at("request"), err.Error(), "")
		}
	}
	for i, g := range d.run.Random {
		where := d.items(d.workloadSection("random"), true)[i]
		for _, key := range []string{"keys", "size", "also-read"} {
			if where.entry(key) != nil {
				d.report(where.at(key), notKV, "leave out `"+key+"`")
			}
		}
		if slices.ContainsFunc(g.Mix, func(w Weight) bool { return w.Kind != Request }) {
			d.report(where.at("mix"), notKV, "leave out `mix`")
		}
	}
	if len(d.run.Initial) > 0 {
		d.report(d.document.at("initial"), notKV, "leave out `initial`")
	}
}

// writesKey omits the keys of a generator of requests to a protocol's own service, which has none.
func (g *Generator) writesKey(key string) bool { return key != "keys" || len(g.Keys) > 0 }
