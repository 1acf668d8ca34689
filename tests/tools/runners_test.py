"""tools/run-suites and tools/run-ctest, on small projects of their own."""

import subprocess
import sys
from pathlib import Path

import pytest

from counts import Counts, from_summary

TOOLS = Path(__file__).resolve().parents[2] / "tools"


def run(tool, *arguments, cwd):
    done = subprocess.run([sys.executable, TOOLS / tool, *arguments], cwd=cwd, capture_output=True, text=True)
    return done.returncode, done.stdout.splitlines()


@pytest.mark.parametrize(
    ("output", "expected"),
    [
        ("==== 2 failed, 5 passed, 3 skipped, 1 warning, 1 error in 61.20s (0:01:01) ====", Counts(5, 3, 3)),
        ("7 passed, 1 xfailed in 0.10s", Counts(7, 0, 1)),
        ("1 passed, 0 failed\n9 passed, 2 failed, 4 skipped\nlogs: here", Counts(9, 2, 4)),
        ("the pod says 3 passed", Counts()),
    ],
)
def test_summaries_are_read(output, expected):
    assert from_summary(output) == expected


@pytest.fixture
def project(tmp_path):
    (tmp_path / "Makefile").write_text(
        "good: ; @echo '== 3 passed, 2 skipped in 1.0s =='\n"
        "bad: ; @echo '1 passed, 2 failed'; false\n"
        "broken: ; @false\n"
        "build: ; @touch built\n"
        "use: ; @test -e built && echo '1 passed, 0 failed'\n"
    )
    return tmp_path


def test_suites_go_on_after_a_failure_and_are_summed_up(project):
    status, lines = run("run-suites", "bad", "broken", "good", cwd=project)
    assert (status, lines[-1]) == (1, "4 passed, 3 failed, 2 skipped")


def test_the_last_suite_can_use_what_the_background_built(project):
    status, lines = run("run-suites", "--background=build", "good", "use", cwd=project)
    assert (status, lines[-1]) == (0, "4 passed, 0 failed, 2 skipped")


def test_a_failure_in_the_background_fails_the_run(project):
    status, lines = run("run-suites", "--background=broken", "good", cwd=project)
    assert (status, lines[-1]) == (1, "3 passed, 1 failed, 2 skipped")


def test_suites_alongside_are_counted(project):
    status, lines = run("run-suites", "--alongside=broken,good", "--alongside=good", "good", cwd=project)
    assert (status, lines[-1]) == (1, "9 passed, 1 failed, 6 skipped")


def test_an_undisturbed_target_ends_before_the_queues_start_and_its_failure_is_repeated_last(project):
    with (project / "Makefile").open("a") as makefile:
        makefile.write("\nalone:\n\t@sleep 0.2; touch ended; echo the cause; false\nlater:\n\t@test -e ended\n")
    status, lines = run("run-suites", "--undisturbed=alone", "--alongside=later", "good", cwd=project)
    assert (status, lines[-1]) == (1, "3 passed, 1 failed, 2 skipped")
    assert lines[lines.index("== make alone failed, and ended with") + 1] == "the cause"


def test_a_first_target_is_made_once_and_its_failure_ends_the_run(project):
    with (project / "Makefile").open("a") as makefile:
        makefile.write("\ngood: once\nonce:\n\t@mkdir made\n")
    assert run("run-suites", "--first=once", "good", cwd=project)[0] == 0
    status, lines = run("run-suites", "--first=once", "good", cwd=project)
    assert (status, lines[-1]) == (1, "0 passed, 1 failed, 0 skipped")


def test_ctest_entries_and_googletest_cases_are_counted(tmp_path):
    progress = "[ RUN      ] A.B\n[  SKIPPED ] A.B (0 ms)\n" * 5000
    (tmp_path / "cases").write_text(f"{progress}[  PASSED  ] 10 tests.\n[  SKIPPED ] 2 tests, listed below:\n")
    (tmp_path / "CTestTestfile.cmake").write_text(
        "add_test(passes true)\n"
        "add_test(fails false)\n"
        "add_test(was_not_built ./missing)\n"
        'add_test(skips sh -c "exit 77")\n'
        "set_tests_properties(skips PROPERTIES SKIP_RETURN_CODE 77)\n"
        "add_test(googletest cat cases)\n"
        'add_test(leaks_at_exit sh -c "cat cases && false")\n'
    )
    status, lines = run("run-ctest", ".", cwd=tmp_path)
    assert status != 0
    assert lines[-1] == "21 passed, 3 failed, 5 skipped"
