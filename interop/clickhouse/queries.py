# SPDX-License-Identifier: Apache-2.0
"""Runs ClickHouse in this process: `queries.py DIRECTORY CONFIG`.

Each line of the input is a query. Each line of the output is JSON with its rows or its error.
"""

import json
import sys

from chdb.session import Session


def answer(session: Session, query: str) -> dict[str, str]:
    try:
        return {"rows": session.query(query, "TSV").bytes().decode()}
    except RuntimeError as error:
        return {"error": str(error)}


def main(directory: str, config: str) -> None:
    session = Session(f"{directory}?config-file={config}")
    for query in sys.stdin:
        print(json.dumps(answer(session, query)), flush=True)
    session.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
