"""A node with two networks does not pass its outer neighbours' packets to the platform's network."""

import pytest
from harness.golden_files import GOLDEN, of_node
from labs.node_network import GOLDEN_OF, HOSTS

OUTER, NEIGHBOUR = "192.0.2.1", "192.0.2.2"


@pytest.mark.parametrize(("node", "port"), [("control", 7777), ("agent", 7778)])
def test_a_node_is_no_router(network, node, port):
    """The stranger sits behind the node's second interface, and calls the operator's computer through it."""
    network.listen("operator", port)
    network.run(node, f"ip link add outer type veth peer name outer netns {network.name('stranger')}")
    try:
        network.run(node, f"ip addr add {OUTER}/24 dev outer; ip link set outer up; sysctl -qw net.ipv4.ip_forward=1")
        network.run(node, "iptables --wait --policy FORWARD ACCEPT")  # as if forwarding was on before Docker started
        network.run("stranger", f"ip addr add {NEIGHBOUR}/24 dev outer; ip link set outer up")
        network.run("stranger", f"ip route add {HOSTS['operator']} via {OUTER}")
        network.run("operator", f"ip route replace {NEIGHBOUR} via {HOSTS[node]}")
        assert network.reaches("stranger", HOSTS["operator"], port), "without the rules, the way exists"
        network.run(node, "nft --file -", stdin=of_node(GOLDEN / "nodes", GOLDEN_OF[node])["/etc/utopia/firewall.nft"])
        assert not network.reaches("stranger", HOSTS["operator"], port)
    finally:
        network.run(node, "ip link del outer")
