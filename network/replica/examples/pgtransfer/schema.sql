CREATE TABLE accounts (id int PRIMARY KEY, balance bigint NOT NULL CHECK (balance >= 0));
CREATE TABLE transfers (id text PRIMARY KEY, account int NOT NULL REFERENCES accounts, amount bigint NOT NULL);
