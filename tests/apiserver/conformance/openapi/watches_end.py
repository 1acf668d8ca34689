"""A hook of schemathesis: a watch is no answer that hangs, so it is asked to end soon."""

import schemathesis


@schemathesis.hook
def before_call(_context, case, _arguments):
    if case.query and "watch" in case.query:
        case.query["timeoutSeconds"] = 1
