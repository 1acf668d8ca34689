"""Runs in an engine's environment: `parse_arguments.py ENGINE IN OUT` parses each list of arguments with the engine's own parser.

The result for each is its settings as text, or null if the engine rejects it.
"""

import argparse
import contextlib
import io
import json
import sys
from pathlib import Path


def engine_parser(engine: str) -> argparse.ArgumentParser:
    if engine == "sglang":
        from sglang.srt.server_args import ServerArgs

        parser = argparse.ArgumentParser()
        ServerArgs.add_cli_args(parser)
        return parser
    from vllm.entrypoints.cli.serve import ServeSubcommand
    from vllm.utils.argparse_utils import FlexibleArgumentParser

    parser = FlexibleArgumentParser()
    ServeSubcommand().subparser_init(parser.add_subparsers())
    return parser


def main(engine: str, source: str, target: str) -> None:
    parser = engine_parser(engine)
    results: list[dict[str, str] | None] = []
    for arguments in json.loads(Path(source).read_text()):
        try:
            with contextlib.redirect_stderr(io.StringIO()):
                parsed = parser.parse_args(["serve", *arguments] if engine == "vllm" else arguments)
            results.append({name: str(value) for name, value in vars(parsed).items()})
        except (SystemExit, ValueError, IndexError):
            results.append(None)
    Path(target).write_text(json.dumps(results))


if __name__ == "__main__":
    main(*sys.argv[1:])
