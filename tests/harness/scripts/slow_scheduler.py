"""A scheduler for vLLM's --scheduler-cls with which a tiny model answers for minutes, and leaves the CPU idle."""

import time

from vllm.v1.core.sched.scheduler import Scheduler

STEP_SECONDS = 0.5


class SlowScheduler(Scheduler):
    def schedule(self, *arguments, **options):
        time.sleep(STEP_SECONDS)
        return super().schedule(*arguments, **options)
