salt://marathon/files/link/Subscription.java
