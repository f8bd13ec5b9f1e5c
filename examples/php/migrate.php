<?php

// Every release runs this, so it must be safe to repeat.
$database = require __DIR__ . '/database.php';
$database->exec('CREATE TABLE IF NOT EXISTS notes (id bigserial PRIMARY KEY, text text NOT NULL)');
echo "The table notes exists.\n";
