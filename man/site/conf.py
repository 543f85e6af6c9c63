# SPDX-License-Identifier: GPL-2.0-or-later
"""Sphinx's settings for the pages that build.py prepares."""

project = "regha"
extensions = ["myst_parser"]
smartquotes = False
highlight_language = "none"
# Commands and keys always have headings of the fourth level, and many code blocks are fragments.
suppress_warnings = ["myst.header", "misc.highlighting_failure"]

html_theme = "furo"
html_copy_source = False
html_use_index = False
html_show_copyright = False
# A summary needs to fetch its page, which browsers refuse for file: URLs.
html_show_search_summary = False
