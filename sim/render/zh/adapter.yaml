adapter.applied: "已应用"
adapter.other-voters: "应用条目 {{.Index}} 后，{{.Node}} 的投票成员是 {{.Voters}}，而最先应用它的节点得到的是 {{.First}}。"
