salt://marathon/files/link/MesosSchedulerDriver.java
