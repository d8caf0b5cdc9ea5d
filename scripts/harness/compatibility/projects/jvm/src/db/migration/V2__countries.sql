ALTER TABLE author ADD COLUMN country VARCHAR(255);
UPDATE author SET country = 'unknown';
