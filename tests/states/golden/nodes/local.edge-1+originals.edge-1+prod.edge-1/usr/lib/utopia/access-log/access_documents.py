salt://access-log/files/access_documents.py
