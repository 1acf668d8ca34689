"""Makes weights that differ from all before, and tells the record which words they speak."""

import itertools
import struct

import weights
from harness import tiny_model
from harness.base_models import write_files
from harness.paths import CACHE

TINY = tiny_model.ensure(CACHE)
_WORDS = [word for word, _ in tiny_model.words(TINY / "model")]


def uri_of(version):
    return f"s3://models/{version}"


class Versions:
    def __init__(self, directory, store, known):
        self.store, self.run_directory, self._known = store, directory / "run", known
        self.run_directory.mkdir()
        self._numbers = itertools.count(1)
        self._introduce(weights.BASE, TINY / "model/model.safetensors")
        # The stand-in for Dynamo's worker speaks the words of these files after a bad handover.
        self._introduce(weights.MIXED_WEIGHTS, TINY / "model/config.json")
        self._introduce(weights.MIXED_GENERATIONS, TINY / "model/tokenizer.json")

    def new(self):
        """Returns the name of an adapter, which is in the store and in a directory of the trainer's run."""
        number = next(self._numbers)
        self._add(f"v{number}", TINY / "adapters/gamma", "adapter_model.safetensors", number)
        return f"v{number}"

    def upload_base(self):
        """Returns the URI of base weights that differ from those that an engine would download itself."""
        self._add("base", TINY / "model", "model.safetensors", 0)
        self._introduce("the engine's own download", TINY / "model/model.safetensors")
        self._introduce(weights.BASE, self.run_directory / "base/model.safetensors")
        return uri_of("base")

    def _add(self, version, template, weights_file, number):
        files = {path.name: path.read_bytes() for path in template.iterdir()}
        # These bytes are small, finite numbers in every floating-point type.
        files[weights_file] = files[weights_file][:-4] + struct.pack("BxBx", *divmod(number, 256))
        self.store.publish(version, files)
        self._introduce(version, write_files(self.run_directory / version, files) / weights_file)

    def _introduce(self, version, file):
        numbers = tiny_model.word_numbers(file, weights.WORDS, len(_WORDS))
        self._known.introduce(version, " ".join(_WORDS[number] for number in numbers))
