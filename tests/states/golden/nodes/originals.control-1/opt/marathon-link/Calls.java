salt://marathon/files/link/Calls.java
