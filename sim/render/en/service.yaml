# Package checker/history: linearizability with respect to a protocol's own sequential model.
service.event: "{{.Client}} got {{.Result}} for {{.Request}} {{.When}}"
service.not-allowed: "{{.Event}}, but the model allows only {{.Allowed}} there."
service.no-order: "{{.Event}}, but in no order of the operations until then does the model give that result and all earlier ones."
service.undecided: "The search for a linearization was stopped, or reached its limit of {{.Limit}} steps."
service.model-panics: "The sequential model panics, so the history was not checked: {{.Value}}"
service.model-modified: "The sequential model has modified its state {{.Before}} into {{.After}}, so the history was not checked. Outcomes must copy a slice or map before it changes it or appends to it."
