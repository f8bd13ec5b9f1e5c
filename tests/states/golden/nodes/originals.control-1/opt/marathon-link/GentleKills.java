salt://marathon/files/link/GentleKills.java
