// Runs the "Try it" form of an operation. The token stays in this tab's session storage;
// the password is never stored.
"use strict";

const tokenKey = "testudo-api-token";
const element = (id) => document.getElementById(id);
const form = document.querySelector("#try form");

function setToken(token) {
  if (token) {
    sessionStorage.setItem(tokenKey, token);
  } else {
    sessionStorage.removeItem(tokenKey);
  }
  const needsPassword = !token || "login" in form.dataset;
  element("credentials").hidden = !needsPassword;
  element("session").hidden = needsPassword;
  element("user").required = element("password").required = needsPassword;
}

function basicCredentials() {
  const bytes = new TextEncoder().encode(element("user").value + ":" + element("password").value);
  element("password").value = "";
  return "Basic " + btoa(String.fromCharCode(...bytes));
}

// target returns the path and query from the form's inputs.
function target() {
  let path = form.dataset.path;
  const query = new URLSearchParams();
  for (const input of form.querySelectorAll("[data-name]")) {
    const placeholder = "{" + input.dataset.name + "}";
    if (!path.includes(placeholder)) {
      if (input.value) query.set(input.dataset.name, input.value);
    } else if (/^\.{1,2}$|\//.test(input.value)) {
      // Such a value would select another operation.
      throw new Error(input.dataset.name + " isn't valid");
    } else {
      path = path.replace(placeholder, encodeURIComponent(input.value));
    }
  }
  return query.size ? path + "?" + query : path;
}

// send logs in if necessary and sends the request. It returns the login's response if
// that fails.
async function send() {
  const url = target();
  const headers = form.dataset.type ? { "Content-Type": form.dataset.type } : {};
  if ("login" in form.dataset) {
    headers.Authorization = basicCredentials();
  } else {
    if (!sessionStorage.getItem(tokenKey)) {
      const login = await fetch("/security/user/authenticate", { method: "POST", headers: { Authorization: basicCredentials() } });
      if (!login.ok) return login;
      setToken((await login.json()).data.token);
    }
    headers.Authorization = "Bearer " + sessionStorage.getItem(tokenKey);
  }
  return fetch(url, { method: form.dataset.method, headers, body: element("body")?.value });
}

function indent(text) {
  try {
    return JSON.stringify(JSON.parse(text), null, 2);
  } catch {
    return text;
  }
}

async function submit(event) {
  event.preventDefault();
  element("send").disabled = element("answer").hidden = true;
  element("status").textContent = "Waiting for the answer…";
  try {
    const response = await send();
    if (response.status === 401) setToken(null);
    element("answer").textContent = indent(await response.text());
    element("answer").hidden = false;
    element("status").textContent = "Status " + response.status;
  } catch (error) {
    element("status").textContent = "The request failed: " + error.message;
  }
  element("send").disabled = false;
}

if (form) {
  setToken(sessionStorage.getItem(tokenKey));
  form.addEventListener("submit", submit);
  element("forget").addEventListener("click", () => setToken(null));
  element("try").hidden = false;
}
