"""The options that torture and check starts share."""
import random
import sys

from .. import command


def parser(name, description):
    """For the options of scripts/`name`."""
    made = command.parser(name, description)
    made.add_argument("--seed", type=int, help="of the choices, to repeat them; the schedule of the"
                                                " machine stays random")
    made.add_argument("--nodes", type=int, default=3, help="how many nodes, at least 3 (%(default)s)")
    return made


def parse(made):
    """The chosen options, with a seed."""
    chosen = made.parse_args()
    if chosen.nodes < 3:
        sys.exit(f"cannot check {chosen.nodes} nodes: with fewer than 3 no majority survives a fault, and nobody sees"
                 " two others in their order; give --nodes 3 or more")
    if chosen.seed is None:
        chosen.seed = random.randrange(10**6)
    return chosen
