/** An application that uses kv-client with libraries of its own choice. */
package example;
