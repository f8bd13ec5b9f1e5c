"""Find out who a person is at the company's OpenID provider."""
