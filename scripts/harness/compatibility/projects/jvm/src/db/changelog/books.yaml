databaseChangeLog:
  - changeSet:
      id: books
      author: library
      changes:
        - createTable:
            tableName: book
            columns:
              - column: {name: id, type: integer, autoIncrement: true, constraints: {primaryKey: true}}
              - column: {name: title, type: varchar(255)}
              - column: {name: author_id, type: integer, constraints: {references: author(id), foreignKeyName: book_author}}
        - sql: INSERT INTO book(title, author_id) SELECT 'Beowulf', id FROM author
  - changeSet:
      id: pages
      author: library
      changes:
        - addColumn:
            tableName: book
            columns:
              - column: {name: pages, type: integer, defaultValueNumeric: 100}
        - createIndex:
            tableName: book
            indexName: book_title
            columns:
              - column: {name: title}
