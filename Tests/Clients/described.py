"""Sends requests to a node, and checks each answer against the node's OpenAPI description.

Usage: described.py DESCRIPTION URL TOKEN <REQUESTS

A request is a line `METHOD TARGET [HEADER:VALUE…] [BODY]`. ETAG and LOCATION stand for these headers of the last answer that
had them, and LAST for the body of the last answer. For each request, the program prints the status and the id of the operation,
and adds `unfit` if the description does not allow the body of the request. It fails at the first answer that is not described.
"""

import json
import re
import sys

import httpx
import jsonschema

# The headers that belong to HTTP itself, or to the protection of browsers.
COMMON = {
    "cache-control", "connection", "content-length", "content-type", "cross-origin-resource-policy", "date", "vary",
    "x-content-type-options",
}

with open(sys.argv[1]) as file:
    description = json.load(file)


def faults(value, schema):
    """Why a value does not fit a schema of the description."""
    validator = jsonschema.Draft202012Validator({**schema, "components": description["components"]})
    return [error.message for error in validator.iter_errors(value)]


def find_operation(method, path):
    for template, operations in description["paths"].items():
        if re.fullmatch(re.sub(r"{\w+}", "[^/]+", template), path):
            return operations[method.lower()]
    sys.exit(f"the path {path} is not described")


def check_answer(operation, answer):
    response = operation["responses"][str(answer.status_code)]
    if "$ref" in response:
        response = description["components"]["responses"][response["$ref"].split("/")[-1]]
    unknown = set(answer.headers) - COMMON - {name.lower() for name in response.get("headers", {})}
    assert not unknown, f"the headers {unknown} are not described"
    if "content" not in response:
        assert not answer.content, "the body is not described"
        return
    media_type = answer.headers["content-type"]
    found = faults(answer.json() if media_type == "application/json" else answer.text, response["content"][media_type]["schema"])
    assert not found, found


def main():
    client = httpx.Client(base_url=sys.argv[2], headers={"Authorization": f"Bearer {sys.argv[3]}"}, timeout=120, trust_env=False)
    remembered = {}
    for line in sys.stdin:
        line = re.sub("ETAG|LOCATION|LAST", lambda word: remembered[word[0]], line.strip())
        method, target, fields, body = re.fullmatch(r"(\S+) (\S+)((?: [\w-]+:\S+)*) ?(.*)", line).groups()
        headers = dict(field.split(":", 1) for field in fields.split())
        media_type = headers.pop("Content-Type", "application/json")
        request = client.build_request(method, target, headers={**headers, "Content-Type": media_type}, content=body)
        operation = find_operation(method, target.split("?")[0])
        unknown = {*request.url.params, *headers} - {parameter["name"] for parameter in operation.get("parameters", [])}
        assert not unknown, f"the parameters {unknown} are not described"

        answer = client.send(request)
        is_unfit = body and faults(json.loads(body), operation["requestBody"]["content"][media_type]["schema"])
        print(answer.status_code, operation["operationId"] + (" unfit" if is_unfit else ""), flush=True)
        check_answer(operation, answer)
        remembered.update({name.upper(): answer.headers[name] for name in ["etag", "location"] if name in answer.headers})
        remembered["LAST"] = answer.text.strip()


main()
