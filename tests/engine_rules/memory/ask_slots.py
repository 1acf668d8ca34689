"""ask_slots.py ENGINE QUESTION ANSWER: what the engine allocates for each setup of the question.

A setup has a model, the engine's flags and perhaps an adapter. The engine's own code builds the model and its LoRA
layers on the meta device, as the last rank of its groups, and loads the adapter into host memory.
"""

import importlib
import json
import sys
import traceback
from pathlib import Path

from slot_models import MODELS, write_adapter, write_model

if __name__ == "__main__":
    engine = importlib.import_module(f"{sys.argv[1]}_slots")
    answers = {"settings": engine.settings(), "setups": []}
    for number, setup in enumerate(json.loads(Path(sys.argv[2]).read_text())):
        config = MODELS[setup["model"]]
        model = write_model(Path(setup["model"]).absolute(), config)
        adapter = None
        if setup["modules"]:
            adapter = write_adapter(Path(str(number)).absolute(), config, setup["modules"].split(), setup["dtype"])
        try:
            answers["setups"].append(engine.measure(model, setup["flags"].split(), adapter))
        except Exception:
            answers["setups"].append({"error": traceback.format_exc(limit=-4)})
    Path(sys.argv[3]).write_text(json.dumps(answers))
