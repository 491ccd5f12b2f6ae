# protocols/zookeeper 包：对客户端的保证如何被违反。
zookeeper.watch-missed: "{{.Client}} 在 zxid {{.Zxid}} 看到 {{.Path}} 已被创建或删除，但它的 watch 没有触发。"
zookeeper.older-state: "{{.Client}} 已经见过 zxid {{.Last}}，之后却收到了 zxid 为 {{.Zxid}} 的响应。"
zookeeper.late-event: "{{.Client}} 已经见过 zxid {{.Last}}，之后才收到 {{.Path}} 上 zxid 为 {{.Zxid}} 的 watch 事件。"
zookeeper.extra-event: "{{.Client}} 在 {{.Path}} 上的一次性 watch 已经触发过，却又收到了一个事件。"
zookeeper.version-mismatch: "{{.Client}} 读到 {{.Path}} 的版本是 {{.Version}}，但按它收到的 watch 事件应为 {{.Expected}}（-1 表示 znode 不存在）。"
zookeeper.sequence-out-of-order: "{{.Client}} 在 zxid {{.Zxid}} 得到 {{.Path}} 下的序号 {{.Number}}，而序号 {{.OtherNumber}} 是在 zxid {{.OtherZxid}} 分配的。"
zookeeper.ephemeral-survived: "{{.Client}} 在 {{.Path}} 下发现了属于其已过期会话 {{.Session}} 的临时 znode。"
