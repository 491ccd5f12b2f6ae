bootstrap.twice: "{{.Node}} 认为集群是用另一组磁盘初始化的，而某个成员仍保存着第一次初始化的记录。"
bootstrap.rollback-missed: "{{.Node}} 用磁盘的旧副本与节点 {{.Peer}} 通信，而该节点已记录了这个副本所没有的磁盘状态（第 {{.Writes}} 次写入）。"
bootstrap.false-alarm: "{{.Node}} 报告自己的磁盘是旧副本，但这块磁盘从未被替换。"
bootstrap.captured: "{{.Node}} 加入了一个集群，而在它本可以询问的对端中，至少有同样多的对端属于另一个集群。"
