bootstrap.twice: "{{.Node}} takes the cluster to be bootstrapped with other disks than a member that still has its record of the first bootstrap."
bootstrap.rollback-missed: "{{.Node}} talks to node {{.Peer}} with an older copy of its disk, although that node has recorded a state of the disk (at write {{.Writes}}) that the copy lacks."
bootstrap.false-alarm: "{{.Node}} reports that its disk is an older copy, although the disk was never replaced."
bootstrap.captured: "{{.Node}} joins a cluster although at least as many of the peers that it could have asked belong to another."
