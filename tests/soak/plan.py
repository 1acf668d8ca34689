"""Chooses fleets and steps that cover every valid pair of the table's values."""

import itertools
import random
from collections import Counter

from allpairspy import AllPairs

from known_faults import KNOWN_FAULTS
from table import Clients, Event, Scenario, Shape, Step, includes, is_valid


def plan(seed):
    """Starting a fleet is expensive, so this first chooses few fleets, and then steps for only those."""
    rng = random.Random(seed)
    dimensions = Shape.__annotations__.values()
    every_shape = [Shape(*values) for values in itertools.product(*dimensions) if is_valid(values)]
    shapes = _cover({shape: _goals([shape]) for shape in every_shape}, rng)
    rows = _cover(_steps_of(shapes), rng)
    # A rare event may be impossible on all of the chosen fleets that have one value.
    rows = _complete(rows, _steps_of(every_shape))
    rng.shuffle(rows)
    steps = {}
    for *values, event, clients in rows:
        steps.setdefault(Shape(*values), []).append(Step(event, clients))
    return [Scenario(shape, tuple(its_steps)) for shape, its_steps in steps.items()]


def pairs_in(scenarios):
    return set().union(*(_pairs([shape, step]) for shape, steps in scenarios for step in steps))


def _pairs(parts):
    values = list(itertools.chain(*parts))
    return {*itertools.combinations(values, 2), *itertools.product(values, parts[0].asked)}


def _goals(parts):
    """A known fault may need three values, and is covered like a further pair."""
    values = set(itertools.chain(*parts))
    return _pairs(parts) | {fault.summary for fault in KNOWN_FAULTS if includes(values, fault.shown_by)}


def _steps_of(shapes):
    rows = itertools.product(shapes, itertools.product(Event, Clients))
    return {(*shape, *step): _goals([shape, step]) for shape, step in rows if is_valid([*shape, *step])}


def _cover(pairs_by_row, rng):
    """Returns some of the rows, which together have the pairs of all."""
    pairs_by_row = dict(rng.sample(list(pairs_by_row.items()), len(pairs_by_row)))
    beginnings = {row[: length + 1] for row in pairs_by_row for length in range(len(row))}
    columns = [list(dict.fromkeys(column)) for column in zip(*pairs_by_row, strict=True)]
    chosen = set(map(tuple, AllPairs(columns, filter_func=lambda values: tuple(values) in beginnings)))
    return _complete([row for row in pairs_by_row if row in chosen], pairs_by_row)


def _complete(rows, pairs_by_row):
    """Adds the pairs that allpairspy misses under constraints, and drops the rows that are then redundant."""
    missing = set().union(*pairs_by_row.values()).difference(*map(pairs_by_row.get, rows))
    while missing:
        rows = [*rows, max(pairs_by_row, key=lambda row: len(pairs_by_row[row] & missing))]
        missing -= pairs_by_row[rows[-1]]
    counts, needed = Counter(pair for row in rows for pair in pairs_by_row[row]), []
    for row in rows:
        if any(counts[pair] == 1 for pair in pairs_by_row[row]):
            needed.append(row)
        else:
            counts.subtract(pairs_by_row[row])
    return needed
