// The tests use Asio's TLS streams as an independent client. The binary does not, so they are compiled here.
#include <boost/asio/ssl/impl/src.hpp>
