/* SPDX-License-Identifier: GPL-2.0-or-later */
/* format/html - escapes text for the status page and maps state names to CSS classes. */
#ifndef SUPERVISORD_CONSOLE_FORMAT_HTML_H
#define SUPERVISORD_CONSOLE_FORMAT_HTML_H

#include <stdio.h>

void html_write_escaped(const char *text, FILE *out);

/*
 * Returns the CSS class for a state name: "good", "calm", "fair" or "bad", or "" for any other
 * text.
 */
const char *html_get_css_class_for_state(const char *state);

#endif
