/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/evidence - compares the failure rate of one node with that of a reference group.
 *
 * Pure: no I/O, clock or global state. Both sides are counted over the same seconds, so a change in
 * the clients affects them alike. The window is a number of connections, not a time, so the test
 * needs no tuning for the traffic. Source: Fisher's exact test.
 */
#ifndef SUPERVISORD_POLICY_LB_EVIDENCE_H
#define SUPERVISORD_POLICY_LB_EVIDENCE_H

/* The counts are fractional because old ones are scaled down. */
struct lb_tally {
    double total;
    /* May be negative or exceed `total`, if a result is counted later than its connection. */
    double failed;
};

struct lb_evidence {
    struct lb_tally own, reference;
};

/* Adds one interval. Older counts are scaled down so that about 128 of the node's remain. */
void lb_evidence_add(struct lb_evidence *evidence, struct lb_tally own, struct lb_tally reference);

/* Returns by how much the node's failure rate exceeds the reference's; 0 if either is unknown. */
double lb_evidence_excess(const struct lb_evidence *evidence);

/* Returns the probability that the node has this many failures or more by chance. */
double lb_evidence_p_value(const struct lb_evidence *evidence);

#endif
