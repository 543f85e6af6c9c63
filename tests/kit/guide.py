# SPDX-License-Identifier: GPL-2.0-or-later
"""The code blocks of the guides, by default regha-install(7), so that tests run them as printed."""
import pathlib
import re
import textwrap

PAGE = pathlib.Path(__file__).resolve().parents[2] / "man/regha-install.7.md"
STORAGE = PAGE.with_name("regha-storage.7.md")


def blocks(heading, language="sh", network="192.0.2.", page=PAGE):
    """The blocks in that language between `heading` and the next heading, with addresses in `network`."""
    section = re.search(rf"^#+ {re.escape(heading)}\n(.*?)^##", page.read_text(), re.M | re.S)[1]
    found = re.findall(rf"^ *```{language}\n(.*?)^ *```$", section, re.M | re.S)
    return [textwrap.dedent(block).replace("10.0.0.", network) for block in found]
