/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nginx_names - the directives of nginx that are known not to decide who may send a request.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_SOURCE_NGINX_NAMES_H
#define SUPERVISORD_SETUP_ADOPT_SOURCE_NGINX_NAMES_H

/* Whether the directive only changes how a request is transported or logged, or is taken over. */
bool setup_nginx_names_is_harmless(const char *name);

/* Whether the directive serves other content or limits the load, and grants or denies nothing. */
bool setup_nginx_names_is_feature(const char *name);

/* Whether the name of an unknown directive suggests that it checks or replaces requests. */
bool setup_nginx_names_may_restrict(const char *name);

/* Whether the directive is known to restrict the access. */
bool setup_nginx_names_is_restricting(const char *name);

#endif
