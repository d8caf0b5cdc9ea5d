"""Draws sweeps; runs in a Python that has matplotlib. Its arguments are the picture, and the points as JSON."""
import json
import sys

from matplotlib import pyplot  # pylint: disable=import-error


def draw(picture, sweeps):
    """One chart for each."""
    figure, charts = pyplot.subplots(1, len(sweeps), figsize=(14, 3), sharey=True, layout="constrained")
    for chart, (option, points) in zip(charts, sweeps.items()):
        values, replicated, plain = zip(*points)
        labels = [f"{value:,}" for value in values]
        chart.plot(labels, plain, "o--", color="gray", label="as many plain files")
        chart.plot(labels, replicated, "o-", label="Marmot")
        chart.set_xlabel(option)
        chart.grid(alpha=0.3)
    charts[0].set(ylabel="rows/s", ylim=(0, None))
    charts[len(sweeps) // 2].legend()
    figure.savefig(picture)


if __name__ == "__main__":
    draw(sys.argv[1], json.loads(sys.argv[2]))
