# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults that are not the store's open no breaker, on MinIO and on Garage."""
import pytest

import breaker_harmless as harmless
from garage import GarageCluster

pytestmark = pytest.mark.long


def many_cuts(cluster):
    return harmless.blinks(cluster, 10)


FAULTS = (many_cuts, harmless.each_killed, harmless.each_frozen, harmless.all_killed, harmless.stopped,
          harmless.upgraded, harmless.minio_restarted, harmless.busy, harmless.loss)


@pytest.mark.parametrize("fault", FAULTS)
def test_on_minio(cluster, fault):
    return fault(cluster)


@pytest.mark.cluster(make=GarageCluster)
@pytest.mark.parametrize("fault", FAULTS)
def test_on_garage(cluster, fault):
    return fault(cluster)
