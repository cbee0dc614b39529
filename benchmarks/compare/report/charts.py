"""Draws charts with matplotlib, as SVG that refers to nothing outside itself.

A chart is about as wide as a phone, and has light and dark colours.
"""
import html
import io
import math
import re
import textwrap
import warnings
from collections.abc import Iterable, Sequence
from itertools import groupby
from typing import Any, NamedTuple

import matplotlib
from matplotlib.figure import Figure
from matplotlib.patches import Circle
from matplotlib.transforms import Bbox, ScaledTranslation

from summary import OURS, Json, ratio_number, ratio_text


class Look(NamedTuple):
    light: str
    dark: str
    dashes: tuple[int, ...] = ()  # They tell lines apart without colours.


INK = Look("#1c2330", "#e8ebf0")
DIM = Look("#5c6675", "#a2acb9")
GRID = Look("#d8dde4", "#39414c")
PAPER = Look("#ffffff", "#14181d")
OTHER_ENGINE = Look("#666666", "#666666")
ENGINES = {
    "lissom": Look("#0b6e4f", "#3ecf9a"),
    "lissom-defaults": Look("#56a98b", "#1f8a63", (2, 3)),
    "lissom-blobs": Look("#064531", "#8ff0c9", (9, 3, 2, 3)),
    "lissom-mapped": Look("#0b7f8a", "#45d3e0", (5, 2)),
    "lissom-mmap": Look("#1596b5", "#7fdcf5", (12, 3)),
    "lissom-old": Look("#7a9a2e", "#b5d66a", (2, 3)),
    "rocksdb": Look("#c2571a", "#f0935a", (7, 4)),
    "rocksdb-defaults": Look("#d99a6c", "#a8643a", (2, 3)),
    "rocksdb-blobs": Look("#8c3d10", "#ffb98a", (9, 3, 2, 3)),
    "rocksdb-tuned": Look("#5c3a1e", "#ffe0bd", (5, 2)),
    "rocksdb-mmap": Look("#c99700", "#f2cf5b", (12, 3)),
    "rocksdb-zstd": Look("#b0304a", "#f58a9d", (2, 3)),
    "leveldb": Look("#3b5bb5", "#8aa5f5", (3, 3)),
    "lmdb": Look("#85419c", "#cf94e4", (9, 3, 2, 3)),
    "null": Look("#777777", "#999999", (1, 4)),
}

# matplotlib writes the font and the light colours into each element's style.
STYLE = (
    "text{font-family:system-ui,-apple-system,'Segoe UI',Roboto,sans-serif"
    "!important}\n@media (prefers-color-scheme:dark){\n" + "".join(
        f"[style*='{paint}: {look.light}']{{{paint}:{look.dark}!important}}\n"
        for look in (INK, DIM, GRID, PAPER, *ENGINES.values())
        for paint in ("fill", "stroke")) + "}\n")

TEXT_STYLES: dict[str, dict[str, Any]] = {
    "plain": {}, "dim": {"size": 12, "color": DIM.light},
    "strong": {"weight": "bold"}, "large": {"size": 16, "weight": "bold"}}

matplotlib.rcdefaults()  # The user's matplotlibrc must not change the charts.
matplotlib.rcParams.update({
    "svg.fonttype": "none", "text.parse_math": False,  # Text stays text.
    "font.size": 13, "text.color": INK.light, "grid.color": GRID.light,
    "lines.linewidth": 1.5, "lines.scale_dashes": False})
# The reader's browser chooses the fonts.
warnings.filterwarnings("ignore", "Glyph .* missing")


class Bar(NamedTuple):
    group: str
    engine: str
    value: float
    text: str


# The x and the y values of each engine's line.
Lines = dict[str, tuple[Sequence[float], Sequence[float]]]


def printable(text: str) -> str:
    """Replaces the characters that XML does not allow, and line breaks."""
    return "".join(c if c.isprintable() else " " for c in text)


def tick_text(value: float, _position: int) -> str:
    for size, unit in ((1e9, " G"), (1e6, " M"), (1e3, " k")):
        if value >= size:
            return f"{value / size:g}{unit}"
    return f"{value:g}"


class Picture:
    """A column of texts and charts. `y` is its height so far, in pixels.

    It is a file with its own title and background if `alone`, and otherwise an
    element of a page that has STYLE.
    """

    def __init__(self, title: str, alone: bool = False, width: int = 400):
        self.alone = alone
        self.title = title  # What a screen reader says.
        self.width = width
        self.y = 0.0
        # The figure has one pixel, so that its coordinates are pixels too.
        # Everything is drawn below it, and `svg` selects that area.
        self.figure = Figure(figsize=(1 / 72, 1 / 72), dpi=72, frameon=False)
        if alone:
            self.heading(title, "large")

    def text(self, x: float, down: float, text: str, style: str = "plain",
             align: str = "left") -> None:
        """Writes on the baseline that is `down` pixels below `y`."""
        self.figure.text(x, -self.y - down, printable(text), ha=align,
                         **TEXT_STYLES[style])

    def heading(self, text: str, style: str = "strong") -> None:
        self.text(0, 18, text, style)
        self.y += 26

    def paragraph(self, text: str) -> None:
        character_width = 6.5  # The mean in a wide font.
        for line in textwrap.wrap(text, int(self.width / character_width),
                                  break_on_hyphens=False):
            self.text(0, 12, line, "dim")
            self.y += 16

    def separator(self) -> None:
        self.axes(0, self.width, 16).axhline(8, color=GRID.light, linewidth=1)
        self.y += 12

    def axes(self, left: float, right: float, height: float) -> Any:
        """Adds bare axes below `y`. Their y values are pixels from the top."""
        axes = self.figure.add_axes(
            (left, -self.y - height, right - left, height), frameon=False,
            xticks=[], yticks=[], ylim=(height, 0))
        axes.tick_params(which="both", length=0, pad=6, labelsize=12,
                         labelcolor=DIM.light)
        return axes

    def legend(self, artists: dict[str, Any]) -> None:
        columns = 3 if len(artists) <= 3 else 2
        self.figure.legend(
            artists.values(), map(printable, artists), ncols=columns,
            loc="upper left", bbox_to_anchor=(0, -self.y), frameon=False,
            borderpad=0, borderaxespad=0, columnspacing=1, handletextpad=0.5)
        self.y += 20 * math.ceil(len(artists) / columns) + 4

    def bars(self, bars: Iterable[Bar], scale_each: bool = False) -> None:
        """Draws labelled groups of bars, on one scale or each on its own."""
        bars = list(bars)
        looks = {bar.engine: ENGINES.get(bar.engine, OTHER_ENGINE).light
                 for bar in bars}
        self.legend({engine: Circle((0, 0), color=colour)
                     for engine, colour in looks.items()})
        canvas, top = self.axes(0, 1, 1), self.y  # Its units are pixels.
        canvas.set_xlim(0, 1)
        for label, members in groupby(bars, lambda bar: bar.group):
            group = list(members)
            most = max(bar.value for bar in (group if scale_each else bars))
            self.text(4, 13, label)
            self.y += 20
            for bar in group:
                width = (self.width - 82) * bar.value / (most or 1)
                canvas.barh(self.y - top + 8, max(width, 1), 16, left=4,
                            color=looks[bar.engine])
                self.text(width + 10, 13, bar.text, "dim")
                self.y += 19
            self.y += 9

    def ratio_axes(self, left: float, right: float, ratios: Sequence[Json],
                   row_height: float, middle: float) -> Any:
        """Draws a bar to each median, with a line over the whole range."""
        axes = self.axes(left, right, row_height * len(ratios))
        axes.set_xlim(0, max([1] + [ratio["most"] for ratio in ratios]))
        for row, ratio in enumerate(ratios):
            y = row * row_height + middle
            axes.barh(y, ratio["median"], 15, color=ENGINES[OURS].light)
            axes.plot([ratio["least"], ratio["most"]], [y, y], INK.light)
            axes.plot([1, 1], [y - 10, y + 10], INK.light)
        return axes

    def ratio_bars(self, rows: Sequence[tuple[str, Json]]) -> None:
        """Draws ratios below their labels, with a box for the quartiles."""
        axes = self.ratio_axes(10, self.width - 20,
                               [ratio for _, ratio in rows], 46, 32)
        axes.xaxis.set_major_locator(matplotlib.ticker.AutoLocator())
        axes.xaxis.set_major_formatter("{x:g}×")
        for row, (label, ratio) in enumerate(rows):
            axes.barh(46 * row + 32, ratio["upper"] - ratio["lower"], 15,
                      left=ratio["lower"], color=INK.light, alpha=0.28)
            self.text(10, 17, label + (" *" if ratio["disturbed"] else ""))
            self.text(self.width, 17, f"{ratio_text(ratio['median'])} "
                      f"({ratio_number(ratio['least'])} – "
                      f"{ratio_number(ratio['most'])})", "strong", "right")
            self.y += 46
        self.y += 24

    def plot(self, lines: Lines, x_label: str, y_label: str,
             logarithmic: bool = False, places: Sequence[str] = ()) -> None:
        """Draws lines. `places` are the names of the x values 0, 1, 2 ..."""
        styles: dict[str, dict[str, Any]] = {}
        for engine in lines:
            look = ENGINES.get(engine, OTHER_ENGINE)
            styles[engine] = {"color": look.light, "dashes": look.dashes,
                              "linewidth": 2}
        self.legend({engine: matplotlib.lines.Line2D([], [], **style)
                     for engine, style in styles.items()})
        self.text(0, 12, y_label, "dim")
        self.y += 26
        axes = self.axes(48, self.width - 12, 190)
        shown = [y for _, ys in lines.values() for y in ys if y > 0] or [1]
        axes.set_yscale("log" if logarithmic else "linear")
        if logarithmic:
            low = math.floor(math.log10(min(shown)))
            high = max(math.ceil(math.log10(max(shown))), low + 1)
            axes.set_ylim(10.0 ** low, 10.0 ** high)
            axes.minorticks_off()
        else:
            axes.set_ylim(0, 1.05 * max(shown))
        axes.yaxis.set_major_formatter(tick_text)
        axes.grid(axis="y")
        axes.set_xscale("linear")  # This brings back the automatic ticks.
        last = max((x for xs, _ in lines.values() for x in xs), default=0) or 1
        axes.set_xlim(-0.04 * last, 1.04 * last)
        if places:
            axes.set_xticks(range(len(places)), places)
        for engine, (xs, ys) in lines.items():
            points = [(x, y) for x, y in zip(xs, ys)
                      if y > 0 or not logarithmic]
            axes.plot(*zip(*points), gid="line", **styles[engine])
            for x, y in points if logarithmic and len(points) <= 10 else []:
                axes.add_artist(Circle(
                    (0, 0), 3, facecolor=styles[engine]["color"],
                    transform=ScaledTranslation(x, y, axes.transData)))
        self.y += 230
        self.text(self.width - 12, -6, x_label, "dim", "right")

    def svg(self) -> str:
        margin = 12 if self.alone else 0
        width, height = self.width + 2 * margin, max(self.y, 1) + 2 * margin
        for artist in self.figure.findobj():
            artist.set_clip_on(False)
        file = io.StringIO()
        self.figure.savefig(file, format="svg", bbox_inches=Bbox.from_bounds(
            -margin / 72, (margin - height) / 72, width / 72, height / 72))
        # matplotlib's prologue is for a file, and its ids would be repeated in
        # a page with several charts.
        body = file.getvalue().partition("</defs>\n")[2]
        body = body.replace('<g id="line">', '<g class="line">')
        body = re.sub(r'(?m)^ +|(?<=<g) id="\w[\w.]*"', "", body)
        start = ('<svg xmlns="http://www.w3.org/2000/svg" class="chart" '
                 f'viewBox="0 0 {width} {height:g}" role="img" '
                 f'aria-label="{html.escape(printable(self.title))}"')
        if not self.alone:
            return f"{start}>\n{body}"
        # The theme of the page that shows a file need not be the reader's.
        return (f'{start} width="{1.25 * width:g}" height="{1.25 * height:g}">'
                f'\n<style>{STYLE}</style>\n<rect width="100%" height="100%" '
                f'style="fill: {PAPER.light}; stroke: {GRID.light}"/>\n{body}')
