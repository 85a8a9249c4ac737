// Calls the backends of grpc_peer.py at the target in its argument, without retries. Prints a line
// for each call: the answer, or FAILED and why.
const grpc = require("@grpc/grpc-js");
require("@grpc/grpc-js-xds").register();

const client = new grpc.Client(process.argv[2], grpc.credentials.createInsecure(), {
  "grpc.enable_retries": 0,
});

function call() {
  const options = { deadline: Date.now() + 30_000 };
  client.makeUnaryRequest("/web/Who", Buffer.from, String, "", options, (error, reply) => {
    console.log(error ? `FAILED ${error.message}` : reply);
    setTimeout(call, 50);
  });
}
call();
