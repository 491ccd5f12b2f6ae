name: load
title: Random requests, to which a test adds its faults
protocol: zab
clients: [{at: n1, timeout: 1s}]
workload: {random: {rate: 50/s}}
until: 8s
expect: {all: {linearizable: holds}}
