"""Checks that every file that names lockmark's version agrees with CMakeLists.txt."""

import json
import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
NUMBER = r"(\d+\.\d+\.\d+)"
# File names of packages, image tags, references to the action, and download URLs.
MENTION = re.compile(r"lockmark(?:[-_:]|/deploy/package/action@v|/releases/download/v)" + NUMBER)
PATTERNS = ("README*.md", "docs/**/*.md", "deploy/**/*.y*ml", "deploy/package/Dockerfile")


def text_of(name):
    return (ROOT / name).read_text(encoding="utf-8")


class Version(unittest.TestCase):
    def setUp(self):
        (self.version,) = re.findall(r"project\(lockmark VERSION " + NUMBER,
                                     text_of("CMakeLists.txt"))

    def test_the_manual_and_the_manifests_agree(self):
        mentions = {(str(file.relative_to(ROOT)), number)
                    for pattern in PATTERNS for file in ROOT.glob(pattern)
                    for number in MENTION.findall(text_of(file))}
        self.assertIn(("deploy/package/action/action.yml", self.version), mentions)
        self.assertEqual([each for each in sorted(mentions) if each[1] != self.version], [],
                         "correct these files, and list them in ./release")

    def test_the_node_helper_agrees(self):
        package = json.loads(text_of("clients/sdk/node/lockmark/package.json"))
        self.assertEqual(package["version"], self.version)

    def test_the_changelog_begins_with_this_version(self):
        sections = re.findall(r"(?m)^## (\S+)", text_of("CHANGELOG.md"))
        self.assertEqual(sections[:2], ["Unreleased", self.version])


if __name__ == "__main__":
    unittest.main()
