"""ZooKeeper in memory. tests/services/zookeeper/test_stand_in.py holds it to the real server."""
