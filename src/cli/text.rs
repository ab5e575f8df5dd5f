//! What `--help` and its like print.

/// `terrarium --help`.
pub(super) const HELP: &str = "\
Kafka Terrarium: a simulated Apache Kafka cluster that runs the same every time.

Usage:
  terrarium run FILE [--seed N] [--until T] [--show EXPRESSION] [--trace OUT.jsonl] [--wire OUT.jsonl] [--json]
  terrarium check FILE [as run]
  terrarium sh [FILE] [--seed N]
  terrarium compare joins|leaves|dies [--members N] [--partitions N] [--seed N] [--json]
  terrarium explore --never EXPRESSION FILE [--faults KINDS] [--max-faults N] [--tries N] [--seed N]
  terrarium explore [--seeds N] [--from S] [--verbose] [--script]
  terrarium sick [--seed N]
  terrarium gateway [FILE] [--listen 127.0.0.1:9092] [--control 127.0.0.1:PORT] [--tools DIR] [--seed N] ...
  terrarium export FILE [--as docker|javascript|python|java|go] [--to DIR] [--seed N]
  terrarium tool --control 127.0.0.1:PORT TOOL ...
  terrarium serve [--open] [--port 8080]
  terrarium lesson list | show FILE|ID | check FILE|ID|--all
  terrarium help [run|check|sh|lesson|compare|explore|sick|gateway|export|tool|serve]
  terrarium --version

Exit status: 0 all well; 1 an expectation failed, a law broke, or `check` or `explore` found something;
2 the script or the command line is wrong; 3 a fault of our own.
";

/// `terrarium help run`.
pub(super) const HELP_RUN: &str = "\
Runs a script in a world of its own and prints what its tools print, each under its command.
The last two lines tell how the run went; the same script and seed always give the same trace.
If acknowledged records were lost, an earlier line gives the count and the cause (`lost` and `losses` in --json).
A saved session is played to where it stood; if its history differs now, the line before those two tells since when.
`check` does the same, and judges what clients sent and read as Jepsen does: values that are lost, there
twice, read out of order, in circles. At the end it reads every partition from its beginning.

Usage:
  terrarium run FILE [--seed N] [--until T] [--show EXPRESSION] [--trace OUT.jsonl] [--wire OUT.jsonl] [--json]
  terrarium check FILE [the same]

  FILE               the script or the saved session; - reads it from the standard input. The address of a link that the
                     page's \"Share\" gave stands for its session. A docker-compose.yml or a server.properties (any name
                     that ends in .yml, .yaml or .properties) stands for its cluster; what will go wrong is printed
  --client FILE      checks a client's properties against the cluster; may be given again
  --seed N           a script's seed, a whole number; 1 when left out
  --until T          ends the run at this moment (such as 90s) even if the script goes on,
                     and lets the world go on until then if the script is over before
  --show EXPRESSION  prints the value that an expression such as 'leader(orders-0)' has at the end; may be given again
  --trace OUT.jsonl  writes every event of the trace to this file, one JSON object a line
  --wire OUT.jsonl   writes every message that is sent to this file, one JSON object a line, with Kafka's field names
  --json             prints one JSON object in place of everything else
";

/// `terrarium help compare`.
pub(super) const HELP_COMPARE: &str = "\
Lets the same happen to a group under each way in which Kafka's groups rebalance: eager and cooperative with
the classic protocol, and with the consumer protocol (KIP-848). All have a session of 6 s and heartbeats every 2 s.
Tells of each partition who read it, how long nobody did, and what was worked on twice.

Usage:
  terrarium compare joins|leaves|dies [--members N] [--partitions N] [--seed N] [--json]

  joins|leaves|dies  what happens: another member joins, one leaves in order, or one's process dies
  --members N        how many members the group has before; 3 when left out
  --partitions N     how many partitions they read; 6 when left out
  --seed N           the world's seed, a whole number; 1 when left out
  --json             prints a JSON object for each way, with the times of all readings
";

/// `terrarium help explore`.
pub(super) const HELP_EXPLORE: &str = "\
Searches for the fewest and mildest faults that make an expression true in your set-up, and prints the shortest
script that does. Ctrl+C stops with what it has. Exit status: 0 nothing found; 1 found; 2 it cannot search.

Usage:
  terrarium explore --never EXPRESSION FILE [--faults KINDS] [--max-faults N] [--tries N] [--seed N]

  FILE               a script with a cluster, its topics and clients; or a saved session, or a link to one:
                       cluster --brokers 3
                       kafka-topics.sh --create --topic orders --replication-factor 3
                       producer p --topic orders --rate 20/s --producer-property acks=1
  --never EXPRESSION such as 'lost() > 0', 'lost(orders) > 0', 'duplicates(GROUP) > 0', 'failed(PRODUCER) > 0',
                     'leader(orders-0) = none', 'not laws hold', or the name of a law
  --faults KINDS     some of stop,slow,crash,client,pause,cut,power-loss,disk; all when left out
  --max-faults N     the most faults of one try, 1 to 8; 3 when left out
  --tries N          gives up after so many; 1000 when left out
  --seed N           the first of the four seeds that it tries; 1 when left out

Without a file it makes up clusters, loads and faults, one history from each seed, and checks that the laws hold
and the cluster heals. Prints what failed, with a script to look at it again.

Usage:
  terrarium explore [--seeds N] [--from S] [--verbose] [--script]

  --seeds N          how many seeds; 1 when left out
  --from S           the first of them; 1 when left out
  --verbose          prints a line for every seed
  --script           prints the script of every seed
";

/// `terrarium help export`.
pub(super) const HELP_EXPORT: &str = "\
Writes a session as two files. What cannot be exported stays in them as a comment.

Usage:
  terrarium export FILE [--as docker|javascript|python|java|go] [--to DIR] [--seed N]

  FILE               a script, a saved session or a link
  --as docker        a compose file for Apache's image, and a shell script of Kafka's commands; this when left out
  --as LANGUAGE      a script for `terrarium gateway`, and a test that gives it the session's faults
  --to DIR           the folder for the files; this one when left out. No file is replaced
  --seed N           a script's seed; 1 when left out
";

/// `terrarium help sick`.
pub(super) const HELP_SICK: &str = "\
Makes a cluster with one hidden fault, and tells what its customer complains of. Find the cause with Kafka's tools,
in as few commands as you can, and name it with `answer N`. Then cure the cluster; `check` says whether you have.

Usage:
  terrarium sick [--seed N]

  --seed N           the number of the case; another one each time when left out
";

/// `terrarium help gateway`.
pub(super) const HELP_GATEWAY: &str = "\
Puts a simulated cluster on TCP ports, so that any Kafka client or tool talks to it.

Usage:
  terrarium gateway [FILE] [--listen 127.0.0.1:9092] [--control 127.0.0.1:PORT] [--seed N]
                    [--advertised-host NAME] [--wire OUT.jsonl] [--record OUT] [--tools DIR] [--until-eof]
                    [--quiet]

The script's lines run first, in virtual time. Then one line on the standard output says where clients
and commands are taken, and the world goes on at wall speed:
  {\"ready\":{\"bootstrap\":\"127.0.0.1:9092\",\"control\":\"127.0.0.1:40123\",\"brokers\":[...]}}
On the control port and on the standard input a line is a command of the script language, answered by
one line of JSON; `run 9s` lets nine seconds of the world pass at once, `quit` ends the gateway, as
Ctrl+C and SIGTERM do. Its last line on the standard output is {\"stopped\":{...}}.

  FILE                    the script; - reads it from the standard input; three brokers and three
                          controllers when left out. A docker-compose.yml or a server.properties (any
                          name that ends in .yml, .yaml or .properties) gives its cluster, at the ports
                          that it has on the host unless --listen says otherwise; what will go wrong is
                          on the standard error, and in the ready line under \"warnings\"
  --client FILE           checks a client's properties against the cluster; may be given again
  --listen ADDRESS        where the first broker listens, 127.0.0.1:9092 when left out; further brokers
                          count up from its port, unless the script has `broker N --port P`; port 0 takes
                          any free ports
  --advertised-host NAME  the host that clients are told to connect to, unless the script has
                          `broker N --host NAME`; the address of --listen when left out
  --control ADDRESS       where commands are taken, a free port of 127.0.0.1 when left out
  --seed N                the world's seed, a whole number; 1 when left out
  --wire OUT.jsonl        writes every message that is sent to this file, one JSON object a line
  --record OUT            writes the run to this file at the end: a saved session, which the page
                          and `terrarium run` play
  --tools DIR             puts scripts named like Kafka's tools into this folder (kafka-topics.sh and all
                          others), which run in this cluster: a tutorial can be followed without Java
  --until-eof             ends when the standard input does, so that it does not outlive who started it
  --quiet                 tells nothing of what happens on the standard error

Exit status: 0 all well; 1 an expectation failed or a law broke; 2 the script or the command line is
wrong or a port is taken; 3 a fault of our own.
";

/// `terrarium --version`.
pub(super) const VERSION: &str = concat!("terrarium ", env!("CARGO_PKG_VERSION"), "\n");

/// `terrarium help sh`.
pub(super) const HELP_SH: &str = "\
Takes commands at a prompt: the script language, and Kafka's tools as a tutorial has them.
The script runs first. The world's time passes while commands run; `run 10s` lets more of it pass.
`break when leader changes` makes `run` stop there; `help` at the prompt lists the other breakpoints.

Usage:
  terrarium sh [FILE] [--seed N]

  FILE               a script that runs first; three brokers when left out
  --seed N           the world's seed, a whole number; 1 when left out

Ctrl+D ends what a console producer reads, Ctrl+C ends a tool; `exit` or Ctrl+D at the prompt ends the program.
";

/// `terrarium help tool`.
pub(super) const HELP_TOOL: &str = "\
Runs one of Kafka's tools in the cluster of a gateway. The scripts of `terrarium gateway --tools DIR` call this.
Files that its arguments name are read here, and so is the standard input of a console producer.

Usage:
  terrarium tool --control 127.0.0.1:PORT TOOL ...

  --control ADDRESS  the gateway's control port, which its first line on the standard output names
  TOOL ...           such as: kafka-topics.sh --list

Exit status: 0 the tool ended well; 1 it did not; 2 the gateway cannot be reached or refuses the command.
";

/// `terrarium help lesson`.
pub(super) const HELP_LESSON: &str = "\
Lists the lessons of the course, tells one as a run has it, or checks whether lessons keep their rules. docs/LESSONS.md tells how to write one.

Usage:
  terrarium lesson list [--json]
  terrarium lesson show FILE|ID [--seed N]
  terrarium lesson check FILE|ID|--all [--seeds 20] [--json]

  FILE|ID            a lesson's file, or its number in the course, such as 1.1
  --seed N           the seed of the run that `show` tells of
  --all              all lessons of the course
  --seeds N          on how many seeds exactly one option of the bet has to hold
  --json             a JSON object for each lesson
";

/// `terrarium help serve`.
pub(super) const HELP_SERVE: &str = "\
Shows the page in a browser on this machine. It is part of the program: no network is needed.

Usage:
  terrarium serve [--open] [--port 8080]

  --open             opens it in the browser
  --port N           another port than 8080; 0 takes any free one
";
