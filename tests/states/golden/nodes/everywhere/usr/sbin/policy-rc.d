salt://base/files/policy-rc.d
