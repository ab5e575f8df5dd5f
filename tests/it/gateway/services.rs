//! Tests the real ports of the schema registry and of Connect workers.

use kafka_terrarium::gateway::{Gateway, GatewaySpec, Service};
use kafka_terrarium::session::Session;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

const SCRIPT: &str = "cluster --brokers 3\nregistry\nworker w1\nrun 10s\n";

fn connect(service: &Service) -> std::io::Result<BufReader<TcpStream>> {
    let stream = TcpStream::connect((&*service.host, service.port))?;
    stream.set_read_timeout(Some(Duration::from_secs(60)))?;
    Ok(BufReader::new(stream))
}

fn request(method: &str, path: &str, body: &str) -> String {
    let headers = format!("Host: x\r\nContent-Type: application/json\r\nContent-Length: {}", body.len());
    format!("{method} {path} HTTP/1.1\r\n{headers}\r\n\r\n{body}")
}

/// Reads a response's status and body.
fn response(stream: &mut BufReader<TcpStream>) -> (u16, String) {
    let head: Vec<String> = stream.lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
    let length = head.iter().find_map(|line| line.strip_prefix("Content-Length: ")).unwrap();
    let mut body = vec![0; length.parse().unwrap()];
    stream.read_exact(&mut body).unwrap();
    (head[0][9..12].parse().unwrap(), String::from_utf8(body).unwrap())
}

#[test]
#[ignore = "CI tier"]
fn services_respond_in_order_follow_faults_and_replay() {
    let gateway = Gateway::start(GatewaySpec { record: true, ..GatewaySpec::new(SCRIPT) }).unwrap();
    let [registry, worker] = gateway.services() else { panic!("{:?}", gateway.services()) };
    assert_eq!([&*registry.name, &*worker.name], ["registry", "worker w1"]);
    let mut stream = connect(registry).unwrap();
    let both = request("POST", "/subjects/orders-value/versions", r#"{"schema":"\"string\""}"#)
        + &request("GET", "/subjects", "");
    stream.get_mut().write_all(both.as_bytes()).unwrap();
    let (status, body) = response(&mut stream);
    assert!(status == 200 && body.starts_with(r#"{"id":1"#), "{status} {body}");
    assert_eq!(response(&mut stream), (200, r#"["orders-value"]"#.into()));

    let mut rest = connect(worker).unwrap();
    rest.get_mut().write_all(request("GET", "/connectors", "").as_bytes()).unwrap();
    assert_eq!(response(&mut rest), (200, "[]".into()));
    rest.get_mut().write_all(b"nonsense\r\n\r\n").unwrap();
    assert_eq!(response(&mut rest), (400, "cannot parse the request: invalid token\n".into()));

    gateway.command("crash registry").unwrap();
    assert_eq!(stream.read(&mut [0]).unwrap(), 0, "its connections close");
    assert_eq!(connect(registry).unwrap_err().kind(), std::io::ErrorKind::ConnectionRefused);
    gateway.command("start registry").unwrap();
    gateway.command("run 10s").unwrap();
    let mut stream = connect(registry).unwrap();
    stream.get_mut().write_all(request("GET", "/subjects", "").as_bytes()).unwrap();
    assert_eq!(response(&mut stream), (200, r#"["orders-value"]"#.into()));

    let stopped = gateway.stop().unwrap();
    let replayed = Session::from_save(&stopped.save.unwrap()).unwrap();
    assert_eq!((replayed.summary(), replayed.difference()), (stopped.summary, None));
}

#[test]
fn the_ports_follow_http_1_1() {
    let gateway = Gateway::start(GatewaySpec::new(SCRIPT)).unwrap();
    for (service, path) in gateway.services().iter().zip(["/subjects", "/connectors"]) {
        // Reading to the end also checks that the connection closes.
        let round_trip = |text: String| {
            let (mut stream, mut response_text) = (connect(service).unwrap(), String::new());
            stream.get_mut().write_all(text.as_bytes()).unwrap();
            stream.read_to_string(&mut response_text).unwrap();
            response_text
        };
        let full_response = round_trip(format!("GET {path} HTTP/1.0\r\n\r\n"));
        assert!(
            full_response.starts_with("HTTP/1.1 200") && full_response.ends_with("Connection: close\r\n\r\n[]"),
            "{full_response}"
        );
        let closing = "HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
        assert_eq!(round_trip(format!("GET {}{path} {closing}", service.url())), full_response);
        assert_eq!(round_trip(format!("HEAD {path} {closing}")) + "[]", full_response);
        assert!(round_trip(format!("HEAD / {closing}")).starts_with("HTTP/1.1 200"));
        assert!(
            round_trip(format!("POST {path} HTTP/1.1\r\nHost: x\r\nOrigin: null\r\n\r\n")).starts_with("HTTP/1.1 403")
        );
    }
    let mut stream = connect(&gateway.services()[1]).unwrap();
    let headers = "Host: x\r\nContent-Type: text/plain;application/json\r\nContent-Length: 2\r\nExpect: 100-continue";
    write!(stream.get_mut(), "POST /connectors HTTP/1.1\r\n{headers}\r\n\r\n").unwrap();
    assert_eq!(Vec::from_iter((&mut stream).lines().take(2).map(Result::unwrap)), ["HTTP/1.1 100 Continue", ""]);
    stream.get_mut().write_all(b"{}").unwrap();
    assert_eq!(response(&mut stream).0, 415);
}
