# SPDX-License-Identifier: GPL-2.0-or-later
"""The dashboard and the alert rules ask for metrics and labels that there are, in right PromQL.

The golden file of /metrics says what there is. The syntax is promtool's to judge (package prometheus).
"""
import json, re, subprocess, tempfile

import pytest

from paths import ROOT

pytestmark = pytest.mark.plain

# What Prometheus adds, and what Grafana puts in.
ALWAYS = {"job", "instance", "cluster", "le", "alertname", "alertstate"}
VARIABLES = {"$__rate_interval": "1m", "$__range": "1h", "$cluster": ".*"}

def known(root):
    metrics = {}
    for line in (root / "tests/golden/metrics.txt").read_text().splitlines():
        found = re.match(r"([a-z_]+)(?:\{(.*)\})? ", line)
        if found and not line.startswith("#"):
            metrics.setdefault(found[1], set()).update(re.findall(r'(\w+)="', found[2] or ""))
    return metrics

def queries(root):
    board = json.loads((root / "etc/grafana/regha.json").read_text())
    for panel in board["panels"]:
        for target in panel.get("targets", ()):
            text = target["expr"]
            for variable, value in VARIABLES.items():
                text = text.replace(variable, value)
            yield f"dashboard, {panel['title']}", text, set(re.findall(r"\{\{(\w+)\}\}", target["legendFormat"]))
    for text in re.findall(r"^ *expr: (.*)", (root / "etc/prometheus/alerts.yml").read_text(), re.M):
        yield "alerts", text, set()

def findings(root):
    metrics = known(root)
    for where, text, legend in queries(root):
        names = set(re.findall(r"\b(?:regha|process)_[a-z_]+", text)) - ALWAYS
        for name in sorted(names - metrics.keys() - {"process"}):
            yield f"{where}: there is no metric {name}"
        labels = set().union(ALWAYS, *(metrics.get(name, set()) for name in names))
        used = set(re.findall(r'(\w+)[!=]~?"', text)) | legend
        for group in re.findall(r"\b(?:by|on|without) \(([^)]*)\)", text):
            used |= {word.strip() for word in group.split(",")}
        for label in sorted(used - labels):
            yield f"{where}: no metric of it has the label {label}: {text}"

def test_metrics_and_labels_exist():
    found = list(findings(ROOT))
    assert not found, "\n".join(found)

@pytest.mark.needs("promtool")
def test_syntax():
    rules = [{"record": f"q{number}", "expr": text} for number, (_, text, _) in enumerate(queries(ROOT))]
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
        json.dump({"groups": [{"name": "dashboard", "rules": rules}]}, file)
        file.flush()
        done = subprocess.run(["promtool", "check", "rules", file.name], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
