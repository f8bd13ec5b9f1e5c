// managed by Salt - edit salt/marathon/files/link/MesosNativeLibrary.java
package org.apache.mesos;

/** Answers Marathon's check of libmesos. The link needs no library, and speaks the API of Mesos 1.11. */
public final class MesosNativeLibrary {
  public static final class Version {
    public final long major = 1;
    public final long minor = 11;
    public final long patch = 0;
  }

  public static void load() {}

  public static Version version() {
    return new Version();
  }
}
