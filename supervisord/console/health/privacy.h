/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * health/privacy - removes the names of repositories, tags, users and clients from a health issue.
 *
 * Port 9651 needs no login, so it shows them only with metrics.names. Issues are selected by the
 * name of their code, which also covers those that a peer reports as finished text.
 */
#ifndef SUPERVISORD_CONSOLE_HEALTH_PRIVACY_H
#define SUPERVISORD_CONSOLE_HEALTH_PRIVACY_H

#include "supervisord/console/health/report.h"

/* Separates the counts from the example in the issues about clients. */
#define HEALTH_PRIVACY_EXAMPLE_SEPARATOR "; latest: "

struct health_issue health_privacy_remove_names(const struct health_issue *issue);

#endif
