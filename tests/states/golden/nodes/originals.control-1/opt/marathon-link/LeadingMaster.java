salt://marathon/files/link/LeadingMaster.java
