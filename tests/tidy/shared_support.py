"""Tests use the shared HTTP client, the shared way to wait, and seeded random numbers."""

import ast
import re

HTTP = re.compile(r"^ *(?:import|from) (?:http\.client|urllib\.request)\b", re.MULTILINE)
# The shared client, and two that must send the exact bytes of a recording.
HTTP_CLIENTS = ("tests/support/http_client.py", "tests/compat/oracle/exchange.py",
                "tests/bench/cost/clients.py")
# The shared wait, and the runner, which only waits for processes to end.
WAITS = ("tests/support/waiting.py", "tests/support/runner/")
UNSEEDED = re.compile(r"(?<![\w.])random\.(?:[a-z]\w*\(|Random\(\))")
# These programs are no tests of .ci/run, and draw new seeds on purpose.
FRESH_SEEDS = ("tests/bench/", "tests/soak/main.py")


def python_files(tree, exceptions):
    return [path for path in tree.paths if path.startswith("tests/") and path.endswith(".py")
            and not path.startswith((*exceptions, "tests/tidy/"))]


def own_http_clients(tree):
    for path in python_files(tree, HTTP_CLIENTS):
        if HTTP.search(tree.text(path)):
            yield f"{path}: use tests/support/http_client.py"


def is_polling(loop):
    """True for a loop that sleeps, and otherwise only looks whether it is over."""
    def is_sleep(statement):
        return isinstance(statement, ast.Expr) and ast.unparse(statement).startswith("time.sleep(")

    def is_exit(statement):
        return isinstance(statement, ast.If) and isinstance(
            statement.body[-1], (ast.Break, ast.Raise, ast.Return))

    others = [statement for statement in loop.body if not is_sleep(statement)]
    if len(others) == len(loop.body):
        return False
    return all(map(is_exit, others)) and (bool(others) or isinstance(loop, ast.While))


def own_waits(tree):
    for path in python_files(tree, WAITS):
        if "time.sleep(" not in tree.text(path):
            continue
        for node in ast.walk(ast.parse(tree.text(path))):
            if isinstance(node, (ast.While, ast.For)) and is_polling(node):
                yield f"{path}:{node.lineno}: use eventually() of tests/support/waiting.py"


def unseeded_random_numbers(tree):
    for path in python_files(tree, FRESH_SEEDS):
        if found := UNSEEDED.search(tree.text(path)):
            yield f"{path}: {found.group()} draws an untried seed; use tests/support/seeded.py"
