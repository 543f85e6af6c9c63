# SPDX-License-Identifier: GPL-2.0-or-later OR AGPL-3.0-only
"""The cleanup of old uploads destroys a complete object if one server has missed the upload's end.

SIGKILL ends one of three servers before CompleteMultipartUpload. The cleanup runs when that server is back.
"""

import os

from harness import BLOCK_BYTES, BUCKET, Cluster, main, require


def is_fault_present(cluster: Cluster) -> bool:
    first, _, last = cluster.start(3)
    data, upload = os.urandom(BLOCK_BYTES), first.create_upload("finished")
    etag = first.request("PUT", f"{upload}&partNumber=1", data).etag
    first.create_upload("abandoned")
    cluster.sync()

    last.kill()
    print("CompleteMultipartUpload without the third server:", first.complete_upload(upload, [etag]))
    require(first.request("GET", "finished").body == data, "the upload has not been stored")
    last.start()
    cluster.connect()

    print("Cleanup:", last.run("bucket", "cleanup-incomplete-uploads", "--older-than", "0s", BUCKET).strip())
    require(b"abandoned" not in first.request("GET", "?uploads=").body, "the cleanup has aborted nothing")
    response = first.try_request("GET", "finished")
    print("GET of the complete object:", response)
    return response.body != data


if __name__ == "__main__":
    main(is_fault_present)
