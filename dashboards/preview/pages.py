"""Draws dashboards from the data in Prometheus. This is a preview, not Grafana itself."""

import argparse
import json
import os
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any

from dashboards.testing.monitoring import Prometheus
from dashboards.testing.viewer import ROOT, Snapshot, load

OUT = ROOT / "build/dashboard-preview"
NAMES = sorted(file.stem for file in ROOT.glob("dashboards/*.json"))
WIDTH = 1600
GRID_LINE = 38  # pixels, as in Grafana
HEADING = 80


def placed(panels: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Gives each panel its `top` in pixels. Repeated panels push the later ones down."""
    top = bottom = HEADING
    result = []
    for shown in panels:
        position = shown["panel"]["gridPos"]
        if position["x"] == 0:
            top = bottom
        height = position["h"] * GRID_LINE
        bottom = max(bottom, top + height)
        result.append({**shown, "top": top, "height": height})
    return result


def write_page(page: Path, content: dict[str, Any]) -> None:
    # A label may contain "</script>".
    data = json.dumps(content).replace("<", "\\u003c")
    page.write_text('<!doctype html><meta charset="utf-8"><link rel="stylesheet" href="app.css">'
                    f'<div id="root"></div><script>window.SNAPSHOT = {data}</script>'
                    '<script src="app.js"></script>', encoding="utf-8")


def take_screenshot(page: Path, height: int) -> None:
    # Chromium refuses to start its sandbox as root.
    sandbox = ["--no-sandbox"] if os.geteuid() == 0 else []
    with tempfile.TemporaryDirectory() as profile:
        done = subprocess.run(
            ["chromium", "--headless", *sandbox, "--disable-gpu", "--disable-background-networking",
             "--disable-component-update", "--host-resolver-rules=MAP * ~NOTFOUND",
             "--hide-scrollbars", "--virtual-time-budget=5000", f"--user-data-dir={profile}",
             f"--window-size={WIDTH},{height}", f"--screenshot={page.with_suffix('.png')}",
             page.as_uri()], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise SystemExit(done.stderr)


def main() -> None:
    parser = argparse.ArgumentParser("dashboards/preview/draw", description=__doc__)
    parser.add_argument("url", help="URL of Prometheus")
    parser.add_argument("--only", nargs="+", choices=NAMES, default=NAMES, help="dashboards")
    parser.add_argument("--at", type=int, default=int(time.time()),
                        help="end of the time range, as Unix time (default: now)")
    parser.add_argument("--png", action="store_true", help="also take screenshots with Chromium")
    options = parser.parse_args()
    for name in options.only:
        dashboard = load(name)
        snapshot = Snapshot(dashboard, Prometheus(options.url), options.at)
        panels = placed(snapshot.shown)
        page = OUT / f"{name}.html"
        write_page(page, {"title": dashboard["title"], "range": snapshot.range, "panels": panels})
        if options.png:
            take_screenshot(page, max(p["top"] + p["height"] for p in panels) + 2 * HEADING)
        print(page)


if __name__ == "__main__":
    try:
        main()
    except OSError as error:
        raise SystemExit(f"dashboards/preview/draw: {error}") from None
