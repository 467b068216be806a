"""Units, colors and value mappings. The codes are those of docs/reference/metrics.md."""

from dataclasses import dataclass, field

from grafana_foundation_sdk.builders import dashboard as builders
from grafana_foundation_sdk.models import dashboard as models

GREEN, YELLOW, ORANGE, RED, BLUE, PLAIN = "green", "yellow", "orange", "red", "blue", "text"


@dataclass(frozen=True)
class Style:
    """How a value is displayed.

    `words` replaces single values by a text and a color. Other values have `color`, or the color
    of the last of `steps` that they reach.
    """

    unit: str = "none"
    color: str = PLAIN
    steps: dict[float, str] = field(default_factory=dict)
    words: dict[int | str, tuple[str, str]] = field(default_factory=dict)
    decimals: int | None = None

    def color_scheme(self) -> builders.FieldColor:
        if self.steps:
            return builders.FieldColor().mode(models.FieldColorModeId.THRESHOLDS)
        return builders.FieldColor().mode(models.FieldColorModeId.FIXED).fixed_color(self.color)

    def thresholds(self) -> builders.ThresholdsConfig:
        steps = [models.Threshold(None, self.color)]
        steps += [models.Threshold(value, color) for value, color in self.steps.items()]
        return builders.ThresholdsConfig().mode(models.ThresholdsMode.ABSOLUTE).steps(steps)

    def word_mapping(self) -> models.ValueMap:
        return models.ValueMap({str(value): models.ValueMappingResult(text, color, index=index)
                                for index, (value, (text, color)) in enumerate(self.words.items())})

    def mappings(self) -> list[models.ValueMapping]:
        missing = models.SpecialValueMap(models.DashboardSpecialValueMapOptions(
            models.SpecialValueMatch.NULL_AND_NAN,
            models.ValueMappingResult("-", PLAIN, index=len(self.words))))
        return [self.word_mapping(), missing] if self.words else [missing]

    def properties(self) -> list[models.DynamicConfigValue]:
        """The style as the properties of a field override."""
        values = {"unit": self.unit, "color": self.color_scheme().build(),
                  "thresholds": self.thresholds().build(), "mappings": self.mappings(),
                  "decimals": self.decimals}
        return [models.DynamicConfigValue(name, value)
                for name, value in values.items() if value is not None]


# No throughput, latency or cost is good or bad in itself, so these have a neutral color.
NOT_GRANTED = ("not granted", RED)
UNBOUNDED = ("unbounded", PLAIN)
COUNT = Style("locale", BLUE, decimals=0)
RATIO = Style("none", BLUE, decimals=2)
# Only the unit "locale" has thousands separators. It has no suffix, so titles name the unit.
RATE = Style("locale", BLUE, words={"Infinity": UNBOUNDED}, decimals=1)
SECONDS = Style("s", BLUE)
LATENCY = Style("s", BLUE, words={"Infinity": NOT_GRANTED})
SHARE = Style("percentunit", BLUE, decimals=1)
FACTOR = Style("suffix:x", words={"Infinity": UNBOUNDED, "-Infinity": UNBOUNDED}, decimals=3)

SUCCESS = Style("percentunit", RED, {0.9: YELLOW, 0.99: GREEN}, decimals=2)
VIOLATIONS = Style("locale", GREEN, {1: RED}, decimals=0)
DOUBTS = Style("locale", GREEN, {1: YELLOW}, decimals=0)
GAP = Style("s", GREEN, {1: ORANGE})

# Only a grade makes a command, row or run green. Results of older releases have none.
GRADES = {-1: ("no grade", PLAIN), 0: ("PASS", GREEN), 1: ("PASS with reservations", YELLOW),
          2: ("UNDECIDED", YELLOW), 3: ("ERROR", RED), 4: ("FAILED", RED)}
GRADE = Style(words={code: word for code, word in GRADES.items()})
FAILURES: dict[int | str, tuple[str, str]] = {3: ("STUCK", RED), 4: ("NOT HELD", RED)}
FAILURE = Style(words={0: ("no violation observed", PLAIN), **FAILURES})
VERDICT = Style(words={0: ("held", PLAIN), 1: ("not tested", PLAIN), 2: ("unknown", YELLOW),
                       **FAILURES})
VALIDITY = Style(words={-1: ("pending", PLAIN), 0: ("valid", PLAIN),
                        1: ("limited by the load generator", YELLOW), 2: ("INVALID", YELLOW),
                        3: ("incomplete", YELLOW)})


def graded(verdicts: Style, best: list[str]) -> Style:
    """The style for the codes of promql.graded(): each verdict in the color of its grade.

    `best` has the text of verdict 0 for each grade from 0 to 4.
    """
    words: dict[int | str, tuple[str, str]] = {}
    for grade, (_, grade_color) in GRADES.items():
        for code, (text, color) in verdicts.words.items():
            if code == 0:
                word = (best[grade] if grade >= 0 else text, grade_color)
            else:
                word = (text, grade_color if grade > 0 else color)
            words[int(code) + 10 * (grade + 1)] = word
    return Style(words=words)
