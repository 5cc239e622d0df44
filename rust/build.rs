//! Finds the Bowline library.

use std::env;
use std::process::{Command, exit};

const VERSION: &str = env!("CARGO_PKG_VERSION");

fn variable(name: &str) -> Option<String> {
    println!("cargo:rerun-if-env-changed={name}");
    env::var(name).ok().filter(|value| !value.is_empty())
}

fn ask_pkg_config() -> Result<String, String> {
    for name in ["PKG_CONFIG_PATH", "PKG_CONFIG_LIBDIR", "PKG_CONFIG_SYSROOT_DIR"] {
        variable(name);
    }
    let program = variable("PKG_CONFIG").unwrap_or_else(|| "pkg-config".to_owned());
    let answer = Command::new(&program)
        .args(["--print-errors", "--variable=libdir", &format!("bowline >= {VERSION}")])
        .output()
        .map_err(|error| format!("cannot run {program}: {error}"))?;
    if !answer.status.success() {
        return Err(String::from_utf8_lossy(&answer.stderr).trim().to_owned());
    }
    Ok(String::from_utf8_lossy(&answer.stdout).trim().replace("\\ ", " "))
}

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    let folder = variable("BOWLINE_LIB_DIR").map_or_else(ask_pkg_config, Ok).unwrap_or_else(|reason| {
        eprintln!(
            "{reason}\n\nThis crate needs the Bowline library, version {VERSION} or later. Install it, and add the"
        );
        eprintln!(
            "directory of bowline.pc to PKG_CONFIG_PATH. Or set BOWLINE_LIB_DIR to the directory of libbowline.so."
        );
        exit(1)
    });
    println!("cargo:rustc-link-search=native={folder}");
    println!("cargo:rustc-link-lib=dylib=bowline");
    if env::var_os("CARGO_FEATURE_TESTING").is_some() {
        println!("cargo:rustc-link-search=native={folder}/../testing"); // where a build directory has it
        println!("cargo:rustc-link-lib=dylib=bowline-testing");
    }
}
