// SPDX-License-Identifier: Apache-2.0

//! A writer with the crate zookeeper-client: `writer ADDRESS PATH TIMEOUT_MS`. See held_test.go.

use std::error::Error;
use std::time::Duration;

use zookeeper_client::Client;

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let args: Vec<String> = std::env::args().collect();
    let timeout = Duration::from_millis(args[3].parse()?);
    let connector = Client::connector().with_session_timeout(timeout);
    let client = connector.connect(&args[1]).await?;
    let mut states = client.state_watcher();
    tokio::spawn(async move { println!("the state is {:?}", states.changed().await) });
    println!("ready");

    let mut results = Vec::new();
    for line in std::io::stdin().lines() {
        for _ in 0..line?.parse::<u32>()? {
            results.push(client.set_data(&args[2], b"", Some(results.len() as i32)));
        }
    }
    let sent = results.len();
    for (i, result) in results.into_iter().enumerate() {
        if result.await?.version as usize != i + 1 {
            return Err(format!("answer {} has another version", i + 1).into());
        }
    }
    println!("done {sent}");
    Ok(())
}
