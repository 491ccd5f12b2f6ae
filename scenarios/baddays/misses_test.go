package baddays

// missesByRow lists the known weaknesses: on each line a setting and a row, and then the protocols that miss there.
const missesByRow = `
defaults/slow-leader-disk              paxos zookeeper primarybackup
defaults/slow-follower-disk            zab raft paxos zookeeper primarybackup
defaults/disks-near-timeout            zab zookeeper
defaults/follower-disk-beyond-timeout  zab raft zookeeper
defaults/disks-beyond-timeout          zab raft paxos zookeeper
defaults/thin-links                    zookeeper
defaults/large-writes-thin-links       zab raft paxos zookeeper
defaults/rejoin                        zab
defaults/promotion                     raft paxos
zoo.cfg/slow-disks                     paxos zookeeper
zoo.cfg/slow-leader-disk               raft zookeeper
zoo.cfg/slow-follower-disk             zab raft paxos zookeeper
zoo.cfg/disks-near-timeout             zab paxos zookeeper
zoo.cfg/leader-disk-beyond-timeout     zab
zoo.cfg/follower-disk-beyond-timeout   zab raft paxos zookeeper
zoo.cfg/disks-beyond-timeout           zab raft paxos zookeeper
zoo.cfg/thin-links                     zookeeper
zoo.cfg/promotion                      raft paxos
zoo.cfg/lasting-cuts                   zab zookeeper
long-init/slow-disks                   zookeeper
long-init/slow-leader-disk             zookeeper
long-init/slow-follower-disk           zab zookeeper
long-init/disks-near-timeout           zab zookeeper
long-init/leader-disk-beyond-timeout   zab
long-init/follower-disk-beyond-timeout zab zookeeper
long-init/disks-beyond-timeout         zab zookeeper
long-init/thin-links                   zookeeper
long-init/handover-in-partition        zab zookeeper
long-init/lasting-cuts                 zab zookeeper
`
