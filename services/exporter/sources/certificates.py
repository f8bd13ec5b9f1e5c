"""Read the certificates that the node's services use now."""

from __future__ import annotations

import asyncio
import ssl

from services.exporter import client
from services.exporter.metrics import Metrics

_SECONDS = client.SECONDS / 2  # per service, so that one that hangs does not hide the others
_ENDS = "When the certificate that is served ends, Unix time"
_VALID = "1 when what is served is of this environment's CA and in its time"


async def collect(metrics: Metrics, ports: tuple[str, ...], ca: str) -> None:
    """Read the certificate of each `address:port`. Another alert reports services that do not answer."""
    context = ssl.create_default_context(cafile=ca)
    context.check_hostname = False  # only the validity matters here, not the name
    if ends_of_cas := [ssl.cert_time_to_seconds(str(each["notAfter"])) for each in context.get_ca_certs()]:
        # During a rotation, the newer one takes over.
        metrics.gauge("utopia_ca_ends_seconds", "When the environment's CA ends, Unix time", max(ends_of_cas))
    for found in await asyncio.gather(*(_look(port, context) for port in ports)):
        if found:
            port, ends = found
            labels = {"port": port.rpartition(":")[2]}
            metrics.gauge("utopia_certificate_valid", _VALID, float(ends is not None), labels)
            if ends is not None:
                metrics.gauge("utopia_certificate_ends_seconds", _ENDS, ends, labels)


async def _look(port: str, context: ssl.SSLContext) -> tuple[str, float | None] | None:
    host, _, number = port.rpartition(":")
    try:
        async with asyncio.timeout(_SECONDS):
            _, writer = await asyncio.open_connection(host, int(number), ssl=context)
    except ssl.SSLCertVerificationError:
        return port, None
    except (OSError, TimeoutError):
        return None
    try:
        certificate = writer.get_extra_info("peercert")
        return port, float(ssl.cert_time_to_seconds(certificate["notAfter"]))
    finally:
        writer.close()
