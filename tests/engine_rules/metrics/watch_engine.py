"""Runs in an engine's environment: watch_engine.py ENGINE QUESTION_FILE ANSWER_FILE.

The question is our table, with the targets that our reader asks for.
"""

import importlib
import json
import sys
from pathlib import Path

engine, question, answer = sys.argv[1:]
observed = importlib.import_module(f"watch_{engine}").observe(json.loads(Path(question).read_text()))
Path(answer).write_text(json.dumps(observed))
