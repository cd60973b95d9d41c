"""What the tests do with each program that shares the host with a node."""

import abc

from .lab import Lab


class Neighbor(abc.ABC):
    refuses_pods = False  # Troupe must report the rules that this firewall needs, and must not add them.
    crashes_old_nft = False  # Its own sets crash nft 1.0.6, with or without Troupe.

    def __init__(self, lab: Lab) -> None:
        self.lab = lab

    @abc.abstractmethod
    def start(self) -> None:
        """Installs the configuration, and returns when the program works."""

    @abc.abstractmethod
    def reload(self) -> None: ...

    @abc.abstractmethod
    def check(self) -> None:
        """Verifies the program's own function. `lab.pod` is set while Troupe runs."""
