"""A client of etcd's JSON gateway that speaks Maelstrom's protocol, for the workload register."""
import base64, http.client, json, sys


def encode(value):
    return base64.b64encode(json.dumps(value).encode()).decode()


def call(path, request):
    etcd.request("POST", "/v3/kv/" + path, json.dumps(request))
    response = etcd.getresponse()
    answer = json.load(response)
    if response.status != 200:
        raise OSError(answer.get("message"))
    return answer


def execute(body):
    key = encode(body["key"])
    if body["type"] == "read":
        found = call("range", {"key": key, "serializable": reads == "serializable"}).get("kvs")
        return {"value": json.loads(base64.b64decode(found[0]["value"]))} if found else {"type": "error", "code": 20}
    if body["type"] == "write":
        call("put", {"key": key, "value": encode(body["value"])})
        return {}
    compare = {"key": key, "target": "VALUE", "result": "EQUAL", "value": encode(body["from"])}
    put = {"request_put": {"key": key, "value": encode(body["to"])}}
    return {} if call("txn", {"compare": [compare], "success": [put]}).get("succeeded") else {"type": "error", "code": 22}


for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "init":
        etcd, reads = http.client.HTTPConnection(body["host"], body["port"]), body["settings"]["reads"]
        if reads not in ("linearizable", "serializable"):
            sys.exit("the setting reads must be linearizable or serializable")
    else:
        try:
            reply.update(execute(body))
        except (OSError, ValueError, http.client.HTTPException) as error:
            etcd.close()
            # Code 11 says that nothing has happened. Only a refused connection is certain of that.
            reply.update(type="error", code=11 if isinstance(error, ConnectionRefusedError) else 13, text=str(error))
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
