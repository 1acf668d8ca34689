"""Sorts a record's findings into excused, expected and unexpected ones, and writes them out for people."""

from collections import Counter, defaultdict

from excuses import EXCUSES
from judge import judge
from known_faults import KNOWN_FAULTS
from record import Command, End, Request, Status

TIMELINE_LINES_MAX = 30


class Verdict:
    def __init__(self, record):
        self.record = record
        self.findings = judge(record)
        self.excused, self.expected, self.unexpected = Counter(), Counter(), []
        for finding in self.findings:
            if excuse := next((one for one in EXCUSES if one.covers(finding)), None):
                self.excused[excuse] += 1
            elif fault := next((one for one in KNOWN_FAULTS if one.covers(finding)), None):
                self.expected[fault] += 1
            else:
                self.unexpected.append(finding)

    def summary(self):
        answers = sum(one.reply.end == End.ANSWERED for one in self.record.requests)
        counts = f"{answers} answers, {self.excused.total()} excused and {self.expected.total()} expected failures"
        return f"{'FAILED' if self.unexpected else 'ok':6} {self.record.shape}: {counts}"

    def failures(self):
        groups = defaultdict(list)
        for finding in self.unexpected:
            groups[finding.step.step if finding.step else "the start", finding.rule, finding.what].append(finding)
        for (step, rule, what), found in groups.items():
            asked = sorted({one.seen.asked for one in found if isinstance(one.seen, Request)})
            yield f"{step}: {rule}: {what}; {len(found)} from {found[0].began:.1f} to {found[-1].began:.1f} s {' '.join(asked)}"
            if found[0].seen:
                yield f"    {_describe(found[0].seen)}"

    def timeline(self):
        return [f"{time:6.1f} {text}" for time, text in self._entries(self.findings)]

    def timeline_of_first_failure(self):
        first = self.unexpected[0]
        entries = [entry for entry in self._entries([first]) if entry[0] <= first.ended]
        return [f"{time:6.1f} {text}" for time, text in entries[-TIMELINE_LINES_MAX:]]

    def _entries(self, findings):
        record = self.record
        entries = record.notes + [(one.began, _describe(one)) for one in record.commands]
        entries += [(one.began, _describe(one)) for one in record.statuses if one.attention]
        entries += [(one.began, _describe(one)) for one in record.requests if not one.clients]
        unexpected = set(map(id, self.unexpected))
        entries += [
            (
                one.began,
                f"{'FAILED' if id(one) in unexpected else 'accepted'}: {one.rule}: {one.what}. {_describe(one.seen)}",
            )
            for one in findings
        ]
        return sorted(entries)


def _describe(seen):
    match seen:
        case Request():
            kind = f"{seen.clients} {'stream' if seen.is_stream else 'request'}" if seen.clients else "call"
            return f"{kind} for {seen.model}, after {seen.seconds:.1f} s: {seen.reply.text[:300]!r}"
        case Command():
            error = f": {seen.output[:400]!r}" if seen.exit_code else ""
            return f"`{seen.words}` took {seen.ended - seen.began:.1f} s{error}"
        case Status():
            return "status: " + " ".join(f"{one['name']}: {one['summary']}" for one in seen.attention)[:400]
    return ""
