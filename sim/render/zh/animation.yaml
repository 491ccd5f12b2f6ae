# The animation of a lesson
animation.more-nodes: "未显示的节点：{{.Count}}"
