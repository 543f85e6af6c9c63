/* SPDX-License-Identifier: GPL-2.0-or-later */
/* version - the version of this build. */
#ifndef SUPERVISORD_BASE_OS_VERSION_H
#define SUPERVISORD_BASE_OS_VERSION_H

/*
 * Returns what etc/build-version printed, such as "0.3.0+12". Unit tests get the release alone,
 * REGHA_VERSION, so that a commit neither relinks them nor changes their expected output.
 */
const char *version_get(void);

#endif
