# A single server, with one way to cheat for each value of the setting. The other nodes only accept connections.
name: cheat
settings: {cheat: none}
start: exec python3 -S {{.Here}}/store.py serve {{.Settings.cheat}}
port: 7000
client: exec python3 -S {{.Here}}/store.py client {{.Settings.cheat}}
