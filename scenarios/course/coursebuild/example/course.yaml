# A course chooses and orders lessons, questions and challenges. Each is a file in this folder, or the name of a
# built-in one: `quorumlab step | cat` and `quorumlab challenge` list those.
title: Consensus in one week
about: Two lessons on Raft, questions to try, and two challenges to hand in.

chapters:
  - title: Raft
    lessons: [raft-election, lonely-leader.yaml]

questions: [raft-figure-7, short-log.txt]

challenges: [raft-careless-voter, stale-follower.yaml]

# With `personal: true`, each student gives an ID and gets a variant of every challenge, in which the link of
# another student does not work.
personal: false
