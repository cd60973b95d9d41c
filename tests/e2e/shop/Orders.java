import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.sql.DriverManager;
import java.sql.SQLException;

/** PUT /orders/ID stores an order in PostgreSQL, and GET /orders lists the IDs of all orders. */
public class Orders {
  static final String DATABASE = "jdbc:postgresql://postgres/postgres?user=postgres&connectTimeout=2&socketTimeout=10";

  static String respond(HttpExchange exchange) throws SQLException {
    try (var connection = DriverManager.getConnection(DATABASE); var statement = connection.createStatement()) {
      if (exchange.getRequestMethod().equals("PUT")) {
        int id = Integer.parseInt(exchange.getRequestURI().getPath().substring("/orders/".length()));
        statement.execute("INSERT INTO orders VALUES (" + id + ") ON CONFLICT DO NOTHING");
      }
      var rows = statement.executeQuery("SELECT coalesce(json_agg(id ORDER BY id), '[]') FROM orders");
      rows.next();
      return rows.getString(1);
    }
  }

  public static void main(String[] arguments) throws IOException {
    var server = HttpServer.create(new InetSocketAddress(8080), 0);
    server.createContext("/orders", exchange -> {
      int status = 200;
      byte[] body;
      try {
        body = respond(exchange).getBytes();
      } catch (SQLException e) {
        status = 503;
        body = e.toString().getBytes();
      }
      exchange.sendResponseHeaders(status, body.length);
      exchange.getResponseBody().write(body);
      exchange.close();
    });
    server.start();
  }
}
