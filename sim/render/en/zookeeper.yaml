# Package protocols/zookeeper: violations of the guarantees that clients have.
zookeeper.watch-missed: "{{.Client}} saw at zxid {{.Zxid}} that {{.Path}} had been created or deleted, but its watch had not fired."
zookeeper.older-state: "{{.Client}} got a response with zxid {{.Zxid}} after it had already seen zxid {{.Last}}."
zookeeper.late-event: "{{.Client}} got the watch event for zxid {{.Zxid}} on {{.Path}} after it had already seen zxid {{.Last}}."
zookeeper.extra-event: "{{.Client}} got another watch event for {{.Path}}, although its one-time watch had already fired."
zookeeper.version-mismatch: "{{.Client}} read version {{.Version}} of {{.Path}}, but its watch events imply version {{.Expected}} (-1 means that the znode does not exist)."
zookeeper.sequence-out-of-order: "{{.Client}} got sequence number {{.Number}} below {{.Path}} at zxid {{.Zxid}}, although number {{.OtherNumber}} was assigned at zxid {{.OtherZxid}}."
zookeeper.ephemeral-survived: "{{.Client}} found an ephemeral znode of its expired session {{.Session}} below {{.Path}}."
