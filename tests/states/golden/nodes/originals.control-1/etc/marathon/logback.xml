salt://marathon/files/logback.xml
