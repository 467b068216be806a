"""The SDK's panel builders with the settings that all dashboards share."""

import re
from dataclasses import dataclass
from string import ascii_uppercase

from grafana_foundation_sdk.builders import (
    bargauge,
    common,
    heatmap,
    prometheus,
    stat,
    statetimeline,
    table,
    timeseries,
    trend,
)
from grafana_foundation_sdk.builders.dashboard import FieldColor
from grafana_foundation_sdk.models import common as options
from grafana_foundation_sdk.models.dashboard import (
    DataSourceRef,
    DataTransformerConfig,
    DynamicConfigValue,
    FieldColorModeId,
)
from grafana_foundation_sdk.models.heatmap import HeatmapColorMode, HeatmapColorScale
from grafana_foundation_sdk.models.prometheus import PromQueryFormat, QueryEditorMode
from styles import Style

DATASOURCE = DataSourceRef("prometheus", "${datasource}")

# The least width of each label's column, in pixels.
LABEL_WIDTHS = {"row": 350, "run": 180, "study": 260, "session": 180, "lock": 200, "metric": 200,
                "baseline": 380, "candidate": 480, "error": 300, "target": 200, "revision": 380,
                "topology": 150, "scenario": 150, "instance": 150}
# These are long and rarely read, so they are the last columns of a table.
IDENTIFIERS = ("session", "run")

Query = prometheus.Dataquery


@dataclass(frozen=True)
class Column:
    title: str
    style: Style
    expression: str
    has_bar: bool = False

    def properties(self) -> list[DynamicConfigValue]:
        """The style of the column, and a width that fits its title and its longest word."""
        word_widths = [20 + 7 * len(text) for text, _ in self.style.words.values()]
        values: dict[str, object] = {
            "custom.cellOptions": options.TableColorTextCellOptions(),
            "custom.minWidth": max(95, 35 + 7 * len(self.title), *word_widths)}
        if self.has_bar:
            bar = options.TableBarGaugeCellOptions(
                mode=options.BarGaugeDisplayMode.BASIC,
                value_display_mode=options.BarGaugeValueMode.COLOR)
            values = {"custom.cellOptions": bar, "custom.minWidth": 170, "min": 0,
                      "fieldMinMax": True}
        return [*self.style.properties(), *properties(values)]


def properties(values: dict[str, object]) -> list[DynamicConfigValue]:
    return [DynamicConfigValue(name, value) for name, value in values.items()]


def over_time(expression: str, legend: str, combine: str = "max") -> Query:
    """One line for each legend text. Successive runs share it, so that a graph has few lines."""
    labels = ", ".join(re.findall(r"{{(\w+)}}", legend))
    return Query().expr(f"{combine} by ({labels}) ({expression})").legend_format(legend).range()


def instant(expression: str, legend: str) -> Query:
    return Query().expr(expression).legend_format(legend).instant()


def _panel[
    Panel: (bargauge.Panel, heatmap.Panel, stat.Panel, statetimeline.Panel, table.Panel,
            timeseries.Panel, trend.Panel)
](panel: Panel, title: str, description: str, queries: list[Query]) -> Panel:
    for letter, query in zip(ascii_uppercase, queries):
        panel.with_target(
            query.ref_id(letter).datasource(DATASOURCE).editor_mode(QueryEditorMode.CODE))
    return panel.title(title).description(description).datasource(DATASOURCE).interval("1s")


def _styled[
    Panel: (bargauge.Panel, stat.Panel, statetimeline.Panel, table.Panel)
](panel: Panel, style: Style) -> Panel:
    if style.decimals is not None:
        panel.decimals(style.decimals)
    return (panel.unit(style.unit).color_scheme(style.color_scheme())
            .thresholds(style.thresholds()).mappings(style.mappings()))


def _last_value() -> common.ReduceDataOptions:
    return common.ReduceDataOptions().calcs(["lastNotNull"]).values(False)


def _legend() -> common.VizLegendOptions:
    return (common.VizLegendOptions().show_legend(True).display_mode(options.LegendDisplayMode.LIST)
            .placement(options.LegendPlacement.BOTTOM).calcs([]))


def log_scale() -> common.ScaleDistributionConfig:
    return common.ScaleDistributionConfig().type(options.ScaleDistribution.LOG).log(10)


def _tooltip() -> common.VizTooltipOptions:
    return (common.VizTooltipOptions().mode(options.TooltipDisplayMode.MULTI)
            .sort(options.SortOrder.DESCENDING))


def _palette() -> FieldColor:
    return FieldColor().mode(FieldColorModeId.PALETTE_CLASSIC)


def number(title: str, description: str, style: Style, *queries: Query) -> stat.Panel:
    return (_styled(_panel(stat.Panel(), title, description, list(queries)), style)
            .span(4).height(3).reduce_options(_last_value())
            .text(common.VizTextDisplayOptions().title_size(14).value_size(28))
            .graph_mode(options.BigValueGraphMode.NONE)
            .color_mode(options.BigValueColorMode.VALUE)
            .text_mode(options.BigValueTextMode.AUTO))


def named_number(title: str, description: str, style: Style, *queries: Query) -> stat.Panel:
    """Shows the name of a series even if it is the only one."""
    return (number(title, description, style, *queries)
            .text_mode(options.BigValueTextMode.VALUE_AND_NAME).height(5).wide_layout(False)
            .justify_mode(options.BigValueJustifyMode.CENTER))


def answer(title: str, description: str, style: Style, *queries: Query) -> stat.Panel:
    """The first panel of a dashboard. Its text is as large as the space allows."""
    return (named_number(title, description, style, *queries).span(12)
            .text(common.VizTextDisplayOptions())
            .color_mode(options.BigValueColorMode.BACKGROUND_SOLID))


def bars(title: str, description: str, style: Style, expression: str,
         *labels: str) -> bargauge.Panel:
    """One bar per series, named by its `labels`."""
    sources = ", ".join(f'"{label}"' for label in labels)
    query = instant(f'label_join({expression}, "title", " ", {sources})', "{{title}}")
    return (_styled(_panel(bargauge.Panel(), title, description, [query]), style)
            .span(8).height(10).min(0).reduce_options(_last_value())
            # A bar gauge hides the name of its only series unless the display name is set.
            .display_name("${__field.labels.title}")
            .text(common.VizTextDisplayOptions().title_size(12).value_size(16))
            .name_placement(options.BarGaugeNamePlacement.LEFT)
            .sizing(options.BarGaugeSizing.MANUAL).min_viz_height(16).max_viz_height(36)
            .orientation(options.VizOrientation.HORIZONTAL)
            .display_mode(options.BarGaugeDisplayMode.BASIC)
            .value_mode(options.BarGaugeValueMode.COLOR))


def _graph(title: str, description: str, unit: str, *queries: Query) -> timeseries.Panel:
    return (_panel(timeseries.Panel(), title, description, list(queries))
            .span(8).height(8).unit(unit).color_scheme(_palette()).line_width(1)
            # A short run may have only one point.
            .show_points(options.VisibilityMode.ALWAYS).point_size(3)
            .legend(_legend()).tooltip(_tooltip()))


def lines(title: str, description: str, unit: str, *queries: Query) -> timeseries.Panel:
    return _graph(title, description, unit, *queries).min(0).axis_soft_max(1).fill_opacity(8)


def log_lines(title: str, description: str, unit: str, *queries: Query) -> timeseries.Panel:
    """For values that differ by orders of magnitude from one run to the next."""
    return _graph(title, description, unit, *queries).scale_distribution(log_scale())


def shares(title: str, description: str, *queries: Query) -> timeseries.Panel:
    return (lines(title, description, "percentunit", *queries).max(1)
            .draw_style(options.GraphDrawStyle.BARS).fill_opacity(100)
            .show_points(options.VisibilityMode.NEVER)
            .stacking(common.StackingConfig().mode(options.StackingMode.NORMAL).group("A")))


def distribution(title: str, description: str, buckets: str) -> heatmap.Panel:
    query = over_time(buckets, "{{le}}").format(PromQueryFormat.HEATMAP)
    colors = (heatmap.HeatmapColorOptions().mode(HeatmapColorMode.SCHEME).scheme("Oranges")
              .fill("dark-orange").scale(HeatmapColorScale.EXPONENTIAL).exponent(0.5).steps(64))
    return (_panel(heatmap.Panel(), title, description, [query])
            .span(12).height(9).calculate(False).color(colors)
            .filter_values(heatmap.FilterValueRange().le(1e-9))
            .y_axis(heatmap.YAxisConfig().unit("s")).show_legend().show_y_histogram()
            .mode(options.TooltipDisplayMode.SINGLE))


def states(title: str, description: str, style: Style, *queries: Query) -> statetimeline.Panel:
    return (_styled(_panel(statetimeline.Panel(), title, description, list(queries)), style)
            # A mapping for missing values would be drawn as a state between the runs.
            .mappings([style.word_mapping()])
            .span(8).height(8).legend(_legend()).tooltip(_tooltip()))


def _column_queries(columns: list[Column]) -> list[Query]:
    return [Query().expr(c.expression).instant().format(PromQueryFormat.TABLE) for c in columns]


def _joined(labels: list[str], columns: list[Column],
            sort_by: list[str]) -> list[DataTransformerConfig]:
    """One frame with the labels and the columns. All queries must return the same labels.

    A name in `sort_by` that starts with "-" sorts in descending order.
    """
    values = [f"Value #{letter}" for letter in ascii_uppercase] if len(columns) > 1 else ["Value"]
    titles = {value: column.title for value, column in zip(values, columns)}
    shown = sorted([*labels, *titles], key=lambda name: name in IDENTIFIERS)
    return [
        DataTransformerConfig("merge", options={}),
        DataTransformerConfig("organize", options={
            "includeByName": dict.fromkeys(shown, True),
            "indexByName": {name: index for index, name in enumerate(shown)},
            "renameByName": titles}),
        # Grafana sorts by one field at a time, and the sort is stable.
        *(DataTransformerConfig("sortBy", options={
            "sort": [{"field": name.removeprefix("-"), "desc": name.startswith("-")}]})
          for name in reversed(sort_by)),
    ]


def listing(title: str, description: str, labels: list[str], columns: list[Column],
            sort_by: list[str]) -> table.Panel:
    panel = _styled(_panel(table.Panel(), title, description, _column_queries(columns)), Style())
    for column in columns:
        panel.override_by_name(column.title, column.properties())
    # Otherwise Grafana formats a label that looks like a number, such as a session ID.
    for label in labels:
        panel.override_by_name(label, properties(
            {"unit": "string", "custom.minWidth": LABEL_WIDTHS.get(label, 110)}))
    return panel.span(24).height(9).transformations(_joined(labels, columns, sort_by))


def curve(title: str, description: str, x: Column, ys: list[Column]) -> trend.Panel:
    panel = _panel(trend.Panel(), title, description, _column_queries([x, *ys]))
    panel.override_by_name(
        x.title, [*x.style.properties(), *properties({"min": 0, "custom.axisLabel": x.title})])
    for column in ys:
        # The mapping of missing values would put a dash on each minor tick of a logarithmic axis.
        panel.override_by_name(
            column.title, [p for p in column.style.properties() if p.id_val != "mappings"])
    return (panel.span(12).height(10).x_field(x.title).color_scheme(_palette()).line_width(2)
            .show_points(options.VisibilityMode.ALWAYS).point_size(6).span_nulls(True)
            .transformations(_joined([], [x, *ys], [x.title]))
            .legend(_legend()).tooltip(_tooltip()))
