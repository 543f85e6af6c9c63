/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_nodes - the collector's end of its socket to reghad, and through that to all nodes.
 *
 * Functions wait, and return 0 or a negative errno with a sentence.
 */
#ifndef SUPERVISORD_GC_GC_NODES_H
#define SUPERVISORD_GC_GC_NODES_H

#include "supervisord/gc/gc_message.h"

int gc_nodes_read_job(int socket, struct gc_job *ret_job, struct err *err);
int gc_nodes_report(int socket, const struct gc_report *report, struct err *err);

/* 0: every node has carried it out. -EAGAIN: one refuses, or did not answer. */
int gc_nodes_order(int socket, const struct gc_order *order, struct err *err);

#endif
