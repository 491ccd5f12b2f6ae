# The animation of a lesson
animation.more-nodes: "nodes not shown: {{.Count}}"
