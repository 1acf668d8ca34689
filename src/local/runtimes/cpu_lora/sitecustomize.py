"""Loads the correction from a directory in PYTHONPATH, for an environment that cannot be changed."""

import dynamod_cpu_lora  # noqa: F401
