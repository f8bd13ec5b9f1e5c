salt://marathon/files/link/MesosNativeLibrary.java
