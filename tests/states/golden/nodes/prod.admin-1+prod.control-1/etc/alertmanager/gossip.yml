salt://alertmanager/files/gossip.yml
