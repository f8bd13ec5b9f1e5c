# Salt itself needs the tunnel. So `bootstrap` copies files/ and the peers over SSH: bootstrap/phases/wireguard.
include:
  - wireguard.install
