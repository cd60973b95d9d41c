"""Asks the program `cel_evaluate`."""

import json
import subprocess
from typing import Any

Document = dict[str, Any]


def evaluate(program: str, questions: list[Document]) -> list[Document]:
    lines = "".join(json.dumps(question) + "\n" for question in questions)
    output = subprocess.run([program], input=lines.encode(), stdout=subprocess.PIPE, check=True).stdout
    return [json.loads(line) for line in output.splitlines()]
