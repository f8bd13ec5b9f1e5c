<?php

$route = $_SERVER['REQUEST_METHOD'] . ' ' . parse_url($_SERVER['REQUEST_URI'], PHP_URL_PATH);
if ($route === 'GET /health') {
    exit('ok');
}
if ($route !== 'GET /' && $route !== 'POST /notes') {
    http_response_code(404);
    exit('Not found');
}

// The form's token is a signature of the visitor's cookie, so every instance can check it without a session file.
$isHttps = isset($_SERVER['HTTPS']);
$visitor = filter_input(INPUT_COOKIE, 'visitor') ?: bin2hex(random_bytes(16));
setcookie('visitor', $visitor, ['secure' => $isHttps, 'httponly' => true, 'samesite' => 'Lax']);
$token = hash_hmac('sha256', $visitor, getenv('APP_SECRET') ?: throw new RuntimeException('APP_SECRET is not set'));
$database = require __DIR__ . '/../database.php';

if ($route === 'POST /notes') {
    if (!hash_equals($token, (string) filter_input(INPUT_POST, 'token'))) {
        http_response_code(403);
        exit('The form has expired. Load it again.');
    }
    $database->prepare('INSERT INTO notes (text) VALUES (?)')->execute([(string) filter_input(INPUT_POST, 'text')]);
    header('Location: ' . ($isHttps ? 'https' : 'http') . "://{$_SERVER['HTTP_HOST']}/", true, 303);
    exit;
}
$notes = $database->query('SELECT text FROM notes ORDER BY id DESC')->fetchAll(PDO::FETCH_COLUMN);
?>
<!DOCTYPE html>
<html lang="en">
<head>
  <title>Notes</title>
  <link rel="stylesheet" href="/css/notes.css">
</head>
<body>
  <h1>Notes</h1>
  <form method="post" action="/notes">
    <input type="hidden" name="token" value="<?= $token ?>">
    <input name="text" aria-label="Note" required> <button>Add</button>
  </form>
  <ul><?php foreach ($notes as $note): ?><li><?= htmlspecialchars($note) ?></li><?php endforeach ?></ul>
</body>
</html>
